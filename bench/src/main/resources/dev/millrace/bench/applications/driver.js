// The Node.js side of Driver.java. `open(port)` starts the application on a server and returns its steps.
// The steps are repeated concurrently, and each resolves to the number of operations that it completed.
const readline = require('readline');

module.exports = async (open) => {
  const steps = {};
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [port, millis] = line.split(' ').map(Number);
    steps[port] ??= await open(port);
    const end = performance.now() + millis;
    let operations = 0;
    await Promise.all(steps[port].map(async (step) => {
      do {
        const completed = await step();
        operations += completed;
      } while (performance.now() < end);
    }));
    console.log(String(operations));
  }
  process.exit(0);
};
