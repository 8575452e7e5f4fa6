/** Three member processes, and one `connectRaftGroup` client. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { connectRaftGroup, type RaftGroupClient } from '@ds/raft';
import { openWebSocketTransport } from '@ds/transport-ws';
import { Servers } from '../kv-store/servers.ts';
import type { Calls, User, Variant } from './rules.ts';

export const TEAMS = 500;
const BATCH = 100;
const BATCHES_IN_FLIGHT = 8;

export interface Group {
  readonly servers: Servers;
  readonly client: RaftGroupClient<Calls>;
  /** Kills the members, and starts them with other code. */
  deploy(variant: Variant): Promise<void>;
  close(): Promise<void>;
}

/** @param flags of the members' Node */
export async function startGroup(
  folder: string,
  variant: Variant,
  flags: readonly string[] = [],
): Promise<Group> {
  const ports = await freePorts(3);
  const peers = Object.fromEntries(ports.map((port, i) => [`m${i}`, `ws://127.0.0.1:${port}`]));
  const members = Object.keys(peers);
  const secret = randomUUID();

  const servers = new Servers('raft');
  const start = (variant: Variant): void =>
    servers.start(
      members.map((self) => {
        const settings = { self, peers, secret, variant, directory: join(servers.folder, self) };
        return [process.execPath, ...flags, join(folder, 'member.js'), JSON.stringify(settings)];
      }),
    );
  start(variant);

  const key = Buffer.from(secret);
  const transport = await openWebSocketTransport({ self: 'client', peers, key });
  const client = connectRaftGroup<Calls>({ members, transport, onProblem: () => servers.check() });
  return {
    servers,
    client,
    async deploy(variant) {
      await Promise.all(members.map((_, place) => servers.kill(place)));
      start(variant);
    },
    async close() {
      client.close();
      await transport.close();
      await servers.stop();
    },
  };
}

/** Its address and its city are scattered, as real ones are. */
export function userOf(id: number, joinedAt: number = id): User {
  const scattered = Math.imul(id, 0x9e3779b1) >>> 0;
  return {
    id,
    email: `${scattered}@example.com`,
    team: id % TEAMS,
    joinedAt,
    city: scattered % 9_973,
  };
}

/** Calls `save` with the numbers below `count`, in batches. */
export async function inBatches(
  count: number,
  save: (ids: number[]) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const saveAll = async (): Promise<void> => {
    while (next < count) {
      await save(Array.from({ length: Math.min(BATCH, count - next) }, () => next++));
    }
  };
  await Promise.all(Array.from({ length: BATCHES_IN_FLIGHT }, saveAll));
}
