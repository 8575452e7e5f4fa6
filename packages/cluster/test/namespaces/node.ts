/** One process of the fault run: a member or a client, which keeps calling the cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ClusterHandle,
  connectCluster,
  type MemberHandle,
  openCluster,
} from '../../src/index.ts';

export interface Settings {
  readonly self: string;
  readonly directory: string;
  readonly members: Record<string, string>;
}

export const KINDS = ['put', 'get', 'lock'] as const;
export type Kind = (typeof KINDS)[number];

/** One attempt of a call. It is reported when it starts, and again if it succeeds. */
export interface Attempt {
  readonly kind: Kind;
  readonly value: string | null;
  readonly startMs: number;
  readonly endMs?: number;
}

export type Message = { readonly attempt: Attempt } | { readonly leads: boolean } | 'started';

const KEY = 'the key of the fault run, which is long enough';
const TOKEN = 'the token of the fault run, which is long enough';
const THINK_MS = 100;

/** The monotonic clock of the host, which all its processes share. */
export function hostMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

function send(message: Message): void {
  process.send!(message);
}

/** Its network is set up between `'started'` and the settings. */
export async function runNode(): Promise<void> {
  process.on('disconnect', () => process.exit());
  send('started');
  const settings = await new Promise<Settings>((resolve) => process.once('message', resolve));
  const { self, members } = settings;
  const common = { members, token: TOKEN, onProblem: (): void => {} };
  const member =
    self in members
      ? await openCluster({ ...settings, ...common, name: 'faults', bootstrap: true, key: KEY })
      : undefined;
  const cluster: ClusterHandle = member ?? (await connectCluster(common));
  const store = await cluster.store('s', { topology: 'raft' }, { encoding: 'json' });
  if (member) reportLeadership(member);

  let puts = 0;
  await Promise.all(
    KINDS.map(async (kind) => {
      for (; ; await sleep(THINK_MS)) {
        let value = kind === 'put' ? `${self} ${++puts}` : null;
        const startMs = hostMs();
        send({ attempt: { kind, value, startMs } });
        try {
          if (kind === 'put') await store.put('register', value);
          else if (kind === 'get')
            value = ((await store.get('register'))?.value ?? null) as string | null;
          else await cluster.lock(self, () => {});
          send({ attempt: { kind, value, startMs, endMs: hostMs() } });
        } catch (error) {
          // The attempt stays open in the history, and its time counts towards the next one's wait.
          if (!/^(KV|CLUSTER|RAFT)_/.test(Object(error).code)) throw error;
        }
      }
    }),
  );
}

function reportLeadership(member: MemberHandle): void {
  setInterval(() => send({ leads: member.stores.localStatus()[0]?.role === 'leader' }), THINK_MS);
}
