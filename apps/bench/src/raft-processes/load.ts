/** The workload of both contenders: closed-loop callers that overwrite and read 10,000 keys. */
import { type Figures, whenReady } from '../kv/load.ts';
import type { Servers } from '../kv-store/servers.ts';
import { keyName } from '../kv-store/store.ts';
import { perSecond } from '../timing.ts';

export const STATES = ['object', 'store'] as const;
export type State = (typeof STATES)[number];

export const WORKLOADS = [
  { name: 'puts, 64 callers', call: 'put', callers: 64, warmUpMs: 4_000 },
  // One caller takes other paths than a batch does, which the JIT has yet to compile.
  { name: 'puts, 1 caller, cold', call: 'put', callers: 1, warmUpMs: 0 },
  { name: 'puts, 1 caller, warm', call: 'put', callers: 1, warmUpMs: 10_000 },
  { name: 'reads, 64 callers', call: 'get', callers: 64, warmUpMs: 1_000 },
] as const;

const DURATION_MS = 1_500;
const VALUE_BYTES = 256;

export interface Client {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
}

export async function measure(servers: Servers, client: Client): Promise<Figures> {
  let count = 0;
  const calls = {
    // Each value differs, so that every put changes the state.
    put: () => client.put(keyName(count++), String(count).padEnd(VALUE_BYTES, 'x')),
    get: () => client.get(keyName(count++)),
  };
  await whenReady(servers, calls.put);

  const figures: Figures = {};
  for (const { name, call, callers, warmUpMs } of WORKLOADS) {
    await perSecond(callers, warmUpMs, calls[call]);
    const startUs = servers.cpuUs();
    const startCount = count;
    figures[name] = await perSecond(callers, DURATION_MS, calls[call]);
    figures[`${name}, server CPU`] = (servers.cpuUs() - startUs) / (count - startCount);
  }
  servers.check();
  return figures;
}
