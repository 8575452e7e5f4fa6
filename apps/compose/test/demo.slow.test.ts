/** End-to-end test of the demo, over each transport. */
import { spawnSync } from 'node:child_process';
import { delimiter } from 'node:path';
import { fileURLToPath } from 'node:url';
import { demoRunner } from '@ds/demo/built';
import { expect, it } from 'vitest';
import { PROGRAMS } from '../programs.ts';
import { TRANSPORTS } from '../src/deployment.ts';
import type { Check } from '../src/story.ts';

const run = demoRunner({ root: fileURLToPath(new URL('..', import.meta.url)), programs: PROGRAMS });
const PACKAGES =
  'cache clock crdt hashring raft raft/ring ratelimit saga storage-btree storage-lsm';
const OF_WEB = ['web: cache', 'web: saga', 'web: watch'];

function hasNats(): boolean {
  const env = { ...process.env, PATH: `${process.env.PATH}${delimiter}/usr/sbin` };
  return spawnSync(process.env.NATS_SERVER || 'nats-server', ['--version'], { env }).status === 0;
}

it.for(TRANSPORTS)(
  'all guarantees survive a kill and a change of nodes: %s',
  async (transport, context) => {
    context.skip(transport === 'nats' && process.env.CI !== 'true' && !hasNats(), 'no nats-server');
    const demo = run(context, '--headless', '--json', '--transport', transport);
    expect([await demo.exited, demo.output]).toEqual([0, expect.stringContaining('13 of 13')]);
    const { checks } = demo.result<{ checks: Check[] }>();
    expect(checks.map((check) => check.package).sort()).toEqual([
      ...PACKAGES.split(' '),
      ...OF_WEB,
    ]);
  },
);

it('an unknown transport is rejected with the known ones', async (context) => {
  const demo = run(context, '--transport', 'pigeon');
  expect([await demo.exited, demo.output]).toEqual([1, expect.stringContaining('websocket, nats')]);
});
