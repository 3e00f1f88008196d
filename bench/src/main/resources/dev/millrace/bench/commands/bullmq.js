// For each number on standard input: adds that many jobs, waits for their completion and prints a line.
const { Queue, Worker } = require('bullmq');
const readline = require('readline');

const connection = { host: '127.0.0.1', port: Number(process.argv[1]) };
const name = `mail-${process.pid}`;
const options = { attempts: 3, backoff: { type: 'exponential', delay: 1000 }, removeOnComplete: 1000 };
const queue = new Queue(name, { connection });
const worker = new Worker(name, async (job) => job.data.to.length, { connection, concurrency: 50 });
let pending = 0;

function fail(error) {
  console.error(error);
  process.exit(1);
}

queue.on('error', fail);
worker.on('error', fail);
worker.on('failed', (_, error) => fail(error));
worker.on('completed', () => --pending === 0 && console.log('done'));

readline.createInterface({ input: process.stdin })
  .on('close', () => process.exit(0))
  .on('line', (jobs) => {
    pending = Number(jobs);
    for (let i = 0; i < Number(jobs); i++) {
      queue.add('send', { to: `user${i}@example.com`, text: 'x'.repeat(200) }, options).catch(fail);
    }
  });
