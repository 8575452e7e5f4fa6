// Opens objects under fake timers, restores the real ones, and uses the objects.
import { mock } from 'node:test';
import { OBJECTS, problemOf } from './long-lived-objects.mjs';

const ticker = setInterval(() => mock.timers.tick(5), 5);
mock.timers.enable({ apis: ['setTimeout'] });
const opened = await Promise.all(
  Object.entries(OBJECTS).map(async ([name, open]) => [name, await open()]),
);
clearInterval(ticker);
mock.timers.reset();

const problems = (await Promise.all(opened.map(([name, use]) => problemOf(name, use)))).flat();
for (const problem of problems) console.error(problem);
process.exit(problems.length);
