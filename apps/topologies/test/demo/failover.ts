/** Kills the leader of three `failover-node.ts` processes, and times the next acknowledged write. */
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { retry } from '../../src/retry.ts';
import type { Reply, Request } from './failover-node.ts';

const IDS = ['a', 'b', 'c'];

export interface Failover {
  /** From `kill -9` until a surviving node acknowledged a write. */
  readonly pauseMs: number;
  /** Whether the lock's Raft group lost its leader too, which adds an election. */
  readonly wasRaftLeader: boolean;
  /** The last write before the kill, read after the failover. */
  readonly earlierWrite: string | undefined;
}

export async function measureFailover(program: string, signal: AbortSignal): Promise<Failover> {
  const directory = mkdtempSync(join(tmpdir(), 'ds-failover-'));
  const ports = await freePorts(IDS.length);
  const members = Object.fromEntries(IDS.map((id, i) => [id, `ws://127.0.0.1:${ports[i]}`]));
  const shared = [JSON.stringify(members), randomBytes(16).toString('hex')];
  const nodes = IDS.map((id) =>
    fork(program, [id, join(directory, id), ...shared], { execArgv: [] }),
  );
  const exits = nodes.map((node) => once(node, 'exit'));
  const ask = (node: ChildProcess, request: Request): Promise<Reply> =>
    retry(signal, async () => {
      node.send(request);
      const [reply] = (await once(node, 'message', { signal })) as [Reply];
      if (reply.error !== undefined) throw new Error(reply.error);
      return reply;
    });
  try {
    await Promise.all(nodes.map((node) => once(node, 'message', { signal })));
    for (const node of nodes) await ask(node, { type: 'put', key: 'warm-up' });
    const { leader, raftLeader } = await ask(nodes[0]!, { type: 'put', key: 'before' });
    const index = IDS.indexOf(leader!);
    const survivor = nodes[(index + 1) % nodes.length]!;

    const killedMs = performance.now();
    nodes[index]!.kill('SIGKILL');
    await exits[index];
    await ask(survivor, { type: 'put', key: 'after' });
    const pauseMs = performance.now() - killedMs;

    const { value: earlierWrite } = await ask(survivor, { type: 'get', key: 'before' });
    return { pauseMs, wasRaftLeader: leader === raftLeader, earlierWrite };
  } finally {
    for (const node of nodes) node.kill('SIGKILL');
    await Promise.all(exits);
    rmSync(directory, { recursive: true, force: true });
  }
}
