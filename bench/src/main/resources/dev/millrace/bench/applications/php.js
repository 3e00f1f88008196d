// Visitors request session.php from PHP's web server, which keeps their sessions with phpredis.
const assert = require('assert');
const { spawn } = require('child_process');
const net = require('net');
const readline = require('readline');

const WORKERS = 8;
const VIEWS_PER_SESSION = 20;

const startPhp = (port) => new Promise((resolve) => {
  const settings = ['display_errors=1', 'session.save_handler=redis', `session.save_path=tcp://127.0.0.1:${port}`];
  const php = spawn('php', ['-q', ...settings.flatMap((each) => ['-d', each]), '-S', '127.0.0.1:0', 'session.php'],
    { env: { ...process.env, PHP_CLI_SERVER_WORKERS: WORKERS }, stdio: ['ignore', 2, 'pipe'] });
  php.on('close', (status) => assert.fail(`PHP exited with status ${status}`));
  readline.createInterface({ input: php.stderr }).on('line', (line) => {
    const started = line.match(/:(\d+)\) started/);
    if (started) resolve(Number(started[1]));
    else console.error(line);
  });
});

// A bare socket leaves more of the machine to PHP and the server than an HTTP client would.
const get = (webPort, session) => new Promise((resolve) => {
  let page = '';
  net.connect(webPort, '127.0.0.1')
    .on('data', (part) => { page += part; })
    .on('end', () => resolve(page))
    .write(`GET / HTTP/1.0\r\nCookie: PHPSESSID=${session}\r\n\r\n`);
});

require('./driver')(async (port) => {
  const webPort = await startPhp(port);
  return Array.from({ length: WORKERS }, (_, visitor) => {
    let views = 0;
    return async () => {
      const page = await get(webPort, `${visitor}-${Math.floor(views / VIEWS_PER_SESSION)}`.padStart(26, '0'));
      assert.strictEqual(page.split('\r\n\r\n')[1], `views=${views++ % VIEWS_PER_SESSION + 1}`);
      return 1;
    };
  });
});
