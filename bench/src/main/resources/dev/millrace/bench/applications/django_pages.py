"""Workers serve a shop's pages from Django's cache: articles by the per-view cache, price lists by the low-level API."""
import itertools
import random
import time
from concurrent.futures import ProcessPoolExecutor
from wsgiref.util import setup_testing_defaults

from django.conf import settings
from django.core.cache import cache
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path
from django.views.decorators.cache import cache_page

from driver import turns

WORKERS = 4
PAGES = 10
PRODUCTS_PER_LIST = 20
TEXT = "<p>A paragraph of an article, of about the usual length.</p>\n" * 250
TTL = 3600

# Each worker has its own database and key prefix, so it knows what every page must show.
prices = [100] * (PAGES * PRODUCTS_PER_LIST)
rendered = set()
list_views = itertools.count(1)
choices = random.Random(1)
urlpatterns = []
application = None


def products_of(page):
    return range(page * PRODUCTS_PER_LIST, (page + 1) * PRODUCTS_PER_LIST)


def article(request, page):
    assert page not in rendered, f"the cache has lost article {page}"
    rendered.add(page)
    return HttpResponse(f"{page} {TEXT}")


def price_list(request, page):
    numbers = {f"product:{number}": number for number in products_of(page)}
    products = cache.get_many(numbers)
    missing = {key: {"title": f"Product {number}", "price": prices[number]}
               for key, number in numbers.items() if key not in products}
    cache.set_many(missing)
    products |= missing
    return HttpResponse(f"{cache.incr('views')} {[products[key]['price'] for key in numbers]}")


def start_worker(url, worker):
    global application
    backend = "django.core.cache.backends.redis.RedisCache"
    settings.configure(
        ROOT_URLCONF=__name__, ALLOWED_HOSTS=["127.0.0.1"], DEBUG_PROPAGATE_EXCEPTIONS=True,
        CACHES={"default": {"BACKEND": backend, "LOCATION": url, "KEY_PREFIX": f"shop{worker}", "TIMEOUT": TTL}})
    urlpatterns.extend([path("articles/<int:page>", cache_page(TTL)(article)), path("prices/<int:page>", price_list)])
    application = get_wsgi_application()
    cache.set("views", 0)


def expect(url, text):
    """Calls Django as a WSGI server would, which leaves more of the machine to it and the server than HTTP."""
    request = {"PATH_INFO": url}
    setup_testing_defaults(request)
    response = application(request, lambda status, headers: None)
    response.close()
    assert response.text == text, f"{url} shows {response.text[:200]}"


def browse_until(end):
    for views in itertools.count(2, 2):
        page = choices.randrange(PAGES)
        if choices.random() < 0.2:
            product = choices.choice(products_of(page))
            prices[product] += 1
            cache.delete(f"product:{product}")
        expect(f"/articles/{page}", f"{page} {TEXT}")
        expect(f"/prices/{page}", f"{next(list_views)} {[prices[number] for number in products_of(page)]}")
        if time.monotonic() >= end:
            return views


def open_shop(url):
    return [ProcessPoolExecutor(1, initializer=start_worker, initargs=(url, worker)) for worker in range(WORKERS)]


if __name__ == "__main__":
    for workers, end in turns(open_shop):
        visits = [worker.submit(browse_until, end) for worker in workers]
        print(sum(visit.result() for visit in visits), flush=True)
