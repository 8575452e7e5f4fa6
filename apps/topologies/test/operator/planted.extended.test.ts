import { expect, it } from 'vitest';
import { findBug } from './plants.ts';
import { TOPOLOGIES } from './topologies.ts';

const OPTIONS = { firstSeed: 1, seeds: 300, signal: new AbortController().signal, progress() {} };

const BUGS = Object.entries(TOPOLOGIES).flatMap(([name, topology]) =>
  Object.keys(topology.plants).map((bug) => ({ name, topology, bug })),
);

it.each(BUGS)('the operator scenario notices when $name $bug', async ({ topology, bug }) => {
  expect((await findBug(topology, bug, OPTIONS)).caught).toBe(true);
});
