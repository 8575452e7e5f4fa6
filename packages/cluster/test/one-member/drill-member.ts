/** A member process of drill.ts. A tmpfs cannot hang, nor a namespace have its own date, so it fakes those two. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { systemClock } from '@ds/clock';
import { tokensOf } from '../../src/admin.ts';
import { openCluster } from '../../src/index.ts';
import { reportOf } from '../../src/operator/admin/health.ts';

export const TOKEN = 'the token of the drill, which is long enough';
const KEY = 'the key of the drill, which is long enough too';

export interface Settings {
  readonly self: string;
  readonly directory: string;
  readonly members: Record<string, string>;
}

export interface Commands {
  problems(): Promise<readonly string[]>;
  leader(): string | undefined;
  version(): number;
  promote(member: string): Promise<unknown>;
  createToken(name: string): Promise<string>;
  revokeToken(name: string): Promise<unknown>;
  setClock(errorMs: number): void;
  hang(isHanging: boolean): void;
}

async function open(settings: Settings): Promise<Commands> {
  const [{ fdatasync }, { now }] = [fs, Date];
  let held: (() => void)[] | undefined;
  let clockErrorMs = 0;
  const hanging = (descriptor: number, done: fs.NoParamCallback): void => {
    if (held) held.push(() => fdatasync(descriptor, done));
    else fdatasync(descriptor, done);
  };
  Object.assign(fs, { fdatasync: hanging });
  syncBuiltinESMExports();
  Date.now = () => now() + clockErrorMs;

  // A busy machine must not move the leadership that the drill has chosen.
  const options = {
    key: KEY,
    token: TOKEN,
    name: 'drill',
    bootstrap: true,
    electionTimeoutMs: 1_500,
  };
  const cluster = await openCluster({ ...settings, ...options, onProblem() {} });
  await cluster.store('s', { topology: 'raft' });
  return {
    problems: async () =>
      (await reportOf(cluster, systemClock, AbortSignal.timeout(60_000))).problems,
    leader: () => cluster.status().leader,
    version: () => cluster.status().version,
    promote: (member: string) => cluster.stores.promote('s', member),
    createToken: (name: string) => tokensOf(cluster).create(name, ['write:store:s']),
    revokeToken: (name: string) => tokensOf(cluster).revoke(name),
    setClock: (errorMs: number) => void (clockErrorMs = errorMs),
    hang(isHanging: boolean) {
      for (const sync of held ?? []) sync();
      held = isHanging ? [] : undefined;
    },
  };
}

/** Answers one command at a time, with `{ result }` or `{ error }`. */
export async function serve(settings: Settings): Promise<void> {
  process.on('disconnect', () => process.exit());
  const commands = await open(settings);
  process.on('message', async ([name, argument]: [keyof Commands, never]) => {
    try {
      process.send!({ result: await commands[name](argument) });
    } catch (error) {
      process.send!({ error: `${name}: ${error}` });
    }
  });
  process.send!({});
}
