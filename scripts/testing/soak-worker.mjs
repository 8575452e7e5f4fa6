// One process of a soak (see soak-workers.mjs). Its first result is the list of scenarios. It then
// runs each share of seeds that it receives, and answers with that share's result.
import { Stop } from '../setup/stop.mjs';
import { importRun } from './load-run.mjs';

const [bundled, source] = process.argv.slice(2);
const { run, scenarios, MeteredWorld } = await importRun(bundled, source);

let simulatedMs = 0;
if (MeteredWorld !== undefined) meterTime(MeteredWorld);

// A Ctrl-C arrives twice: from the terminal, and from the parent.
const interrupt = new AbortController();
process.on('SIGINT', () => interrupt.abort(new Stop('Interrupted.')));
process.on('disconnect', () => process.exit());

process.on('message', async ({ firstSeed, seeds, scenario }) => {
  simulatedMs = 0;
  const progress = (text) => process.send({ progress: text });
  const result = await run({ firstSeed, seeds, signal: interrupt.signal, progress }, scenario);
  process.send({ result: { ...result, simulatedMs } });
});
process.send({ result: scenarios });

/** Adds the time that any world runs for to `simulatedMs`. `runUntil` calls `reaches`. */
function meterTime(World) {
  const countedUntil = new WeakMap();
  for (const name of ['runFor', 'reaches', 'runForSync']) {
    const advance = World.prototype[name];
    World.prototype[name] = function (...args) {
      const count = () => {
        simulatedMs += this.now - (countedUntil.get(this) ?? 0);
        countedUntil.set(this, this.now);
      };
      // The caller gets the original promise, so that it resumes no later than without the meter.
      const result = advance.apply(this, args);
      if (result === undefined) count();
      else result.then(count, count);
      return result;
    };
  }
}
