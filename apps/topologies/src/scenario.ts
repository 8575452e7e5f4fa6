/** The faults that every topology faces. Each hits the leader if there is one: the worst case. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Experiment } from './experiment.ts';

export async function runScenario(experiment: Experiment): Promise<void> {
  const { supervisor } = experiment;
  const wait = (ms: number): Promise<void> => sleep(ms, undefined, { signal: supervisor.signal });
  await wait(1_500);

  const killed = await supervisor.leader();
  await experiment.kill(killed);
  await wait(1_500);
  await experiment.restart(killed);
  await supervisor.untilWritable(killed);
  await wait(300);

  const isolated = await supervisor.leader();
  await experiment.isolate(isolated);
  await wait(3_000);
  await experiment.isolate(undefined);
  await supervisor.untilWritable(isolated);
  await wait(300);

  await experiment.slowDown(await supervisor.leader());
  await wait(1_000);
  await experiment.slowDown(undefined);

  await experiment.addNode();
  await wait(500);
}
