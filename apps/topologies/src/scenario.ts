/**
 * The faults that every topology faces. Each hits the leader if there is one: the worst case. A
 * crash or partition lasts until the other nodes have failed over, and then for a fixed time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Experiment } from './experiment.ts';

export async function runScenario(experiment: Experiment): Promise<void> {
  const { supervisor } = experiment;
  const wait = (ms: number): Promise<void> => sleep(ms, undefined, { signal: supervisor.signal });
  await wait(1_200);

  const killed = await supervisor.leader();
  await experiment.kill(killed.id);
  if (killed.canFailOver) await experiment.untilWritableWithout(killed.id);
  await wait(300);
  await experiment.restart(killed.id);
  await supervisor.untilWritable(killed.id);
  await wait(200);

  const isolated = await supervisor.leader();
  await experiment.isolate(isolated.id);
  if (isolated.canFailOver) await experiment.untilWritableWithout(isolated.id);
  await wait(1_500);
  await experiment.isolate(undefined);
  await supervisor.untilWritable(isolated.id);
  await wait(200);

  await experiment.slowDown((await supervisor.leader()).id);
  await wait(600);
  await experiment.slowDown(undefined);

  await experiment.addNode();
  await wait(200);
}
