/**
 * Load generator for the demo's callers: `node callers.js '[{ ... }]'`.
 *
 * autocannon sends each second's requests in a burst at its start. To smooth the load, each caller
 * runs as ten staggered instances, and no two callers start at the same moment.
 */
import autocannon from 'autocannon';
import type { CallerReport, CallerRole } from './state.ts';

const PARTS = 10;
/** Requests per second that one connection can safely sustain without pipelining. */
const PER_CONNECTION = 3;
const TELL_EVERY_MS = 250;
const FOREVER_SECONDS = 1_000_000;

const roles = JSON.parse(process.argv[2]!) as readonly CallerRole[];
const nothing = (): Map<string, { answered: number; servedMs: number[] }> =>
  new Map(roles.map(({ name }) => [name, { answered: 0, servedMs: [] }]));
let tallies = nothing();
let toldAtMs = performance.now();

roles.forEach(({ name, key, urls, perSecond, paths }, place) => {
  const play = (part: number): void => {
    const options = {
      url: urls[part % urls.length]!,
      connections: Math.ceil(perSecond / PARTS / PER_CONNECTION),
      overallRate: perSecond / PARTS,
      duration: FOREVER_SECONDS,
      headers: { 'X-Api-Key': key },
      // Each instance starts at a different path.
      requests: paths.map((_, index) => ({ path: paths[(index + part) % paths.length]! })),
    };
    autocannon(options, () => {}).on('response', (_, status, __, elapsedMs) => {
      const tally = tallies.get(name)!;
      tally.answered += 1;
      if (status === 200) tally.servedMs.push(elapsedMs);
    });
  };
  for (let part = 0; part < PARTS; part += 1) {
    setTimeout(play, (1_000 / PARTS) * (part + place / roles.length), part);
  }
});

setInterval(() => {
  const elapsedMs = performance.now() - toldAtMs;
  const reports = roles.map(({ name }): [string, CallerReport] => {
    return [name, { elapsedMs, ...tallies.get(name)! }];
  });
  process.send!(Object.fromEntries(reports));
  tallies = nothing();
  toldAtMs += elapsedMs;
}, TELL_EVERY_MS);
process.once('disconnect', () => process.exit());
