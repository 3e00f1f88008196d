// Two Socket.IO servers share rooms through the Redis adapter. In each room, a client of one chats with a client of the other.
const assert = require('assert');
const { once } = require('events');
const http = require('http');
const { createAdapter } = require('@socket.io/redis-adapter');
const Redis = require('ioredis');
const { Server } = require('socket.io');
const { io } = require('socket.io-client');

const ROOMS = 20;
const next = (client, event) => new Promise((resolve) => client.once(event, resolve));

async function startServer(port) {
  const publisher = new Redis(port, '127.0.0.1');
  const subscriber = publisher.duplicate();
  const web = http.createServer();
  new Server(web, { adapter: createAdapter(publisher, subscriber) }).on('connection', (socket) => {
    const { room } = socket.handshake.query;
    socket.join(room);
    socket.on('say', (message) => socket.to(room).emit('said', message));
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  await subscriber.ping(); // Its reply follows those to the adapter's subscriptions.
  return `http://127.0.0.1:${web.address().port}`;
}

async function openRoom(urls, room) {
  const clients = urls.map((url) => io(url, { transports: ['websocket'], forceNew: true, query: { room } }));
  await Promise.all(clients.map((client) => next(client, 'connect')));
  let number = 0;
  return async () => {
    const [sender, receiver] = clients.reverse();
    sender.emit('say', { number: ++number, text: 'a line of chat, of about the usual length' });
    assert.strictEqual((await next(receiver, 'said')).number, number);
    return 1;
  };
}

require('./driver')(async (port) => {
  const urls = [await startServer(port), await startServer(port)];
  return Promise.all(Array.from({ length: ROOMS }, (_, i) => openRoom(urls, `room${i}`)));
});
