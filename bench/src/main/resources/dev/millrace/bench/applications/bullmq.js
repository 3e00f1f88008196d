// A producer adds a batch of jobs, and waits until a worker has completed them.
const { Queue, Worker } = require('bullmq');

const JOBS = 200;
const name = `mail-${process.pid}`;
const options = { attempts: 3, backoff: { type: 'exponential', delay: 1000 }, removeOnComplete: 1000 };

function fail(error) {
  console.error(error.stack); // The error's other fields hold a whole Lua script.
  process.exit(1);
}

require('./driver')((port) => {
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue(name, { connection });
  const worker = new Worker(name, async (job) => job.data.to.length, { connection, concurrency: 50 });
  let completed;
  queue.on('error', fail);
  worker.on('error', fail);
  worker.on('failed', (_, error) => fail(error));
  worker.on('completed', () => completed());

  return [() => new Promise((resolve) => {
    let pending = JOBS;
    completed = () => --pending === 0 && resolve(JOBS);
    for (let i = 0; i < JOBS; i++) {
      queue.add('send', { to: `user${i}@example.com`, text: 'x'.repeat(200) }, options).catch(fail);
    }
  })];
});
