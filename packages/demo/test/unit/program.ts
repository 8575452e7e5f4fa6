/** A minimal demo for `run-demo.slow.test.ts`. */
import { runDemo } from '@ds/demo';

await runDemo({
  help: 'Try it.\n',
  options: { count: [1, 20], name: 'text', loud: 'switch' },
  async run(options, { say, signal, interrupted, impatience }) {
    if (options.name === 'taken')
      throw Object.assign(new Error(), { code: 'EADDRINUSE', port: 80 });
    if (options.name === 'defect') throw new Error('oops');
    if (!options.loud) {
      say(JSON.stringify(options));
      return 7;
    }
    // Something has to keep the process alive.
    const timer = setInterval(() => {}, 1_000);
    try {
      say('waits');
      await interrupted;
      if (options.name === 'slow') {
        say('last words');
        await new Promise((resolve) => impatience.addEventListener('abort', resolve));
      }
      signal.throwIfAborted();
      return 0;
    } finally {
      clearInterval(timer);
      say('closed');
    }
  },
});
