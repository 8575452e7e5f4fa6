/**
 * A shared limit behind a real `node:http` server, with the clients in another process. A server gets each
 * request in a task of its own, so a library cannot batch them as easily as the calls of a loop.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Measurements } from '../contender.ts';
import { cpuUsSince } from '../timing.ts';

/** Long enough for the leases of a `DistributedLimiter` to grow to their demand. */
const WARM_UP_MS = 3_000;
const DURATION_MS = 1_000;

/** Its result is awaited. That rejects, or has `allowed: false`, if the request is denied. */
type Decide = (key: string, user: number) => object;
type Figure = 'perSecond' | 'cpuUs';

/**
 * Returns two measurements of one run: the requests per second, and the CPU time of each.
 * @param otherCpuUs reads the CPU time of the process that keeps the counts
 */
export function behindHttp(
  decide: Decide,
  otherCpuUs: () => Promise<number> = async () => 0,
): Record<Figure, Measurements[string]> {
  let run: ReturnType<typeof serve> | undefined;
  const measure = (figure: Figure) => async () =>
    (await (run ??= serve(decide, otherCpuUs)))[figure];
  return { perSecond: measure('perSecond'), cpuUs: measure('cpuUs') };
}

async function serve(
  decide: Decide,
  otherCpuUs: () => Promise<number>,
): Promise<Record<Figure, number>> {
  let served = 0;
  const server = createServer(async (request, response) => {
    const user = Number(request.url!.slice(1));
    const decision: { allowed?: boolean } = await decide(`user:${user}`, user);
    if (decision.allowed === false) throw new Error('a request was denied');
    served += 1;
    response.end('served');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  // The build moves this module to a shared chunk, so its own URL does not lead to the program.
  const program = join(dirname(process.argv[1]!), 'http-clients.js');
  const clients = fork(program, [String((server.address() as AddressInfo).port)]);
  await sleep(WARM_UP_MS);

  const otherBeforeUs = await otherCpuUs();
  const [cpuBefore, startMs] = [process.cpuUsage(), performance.now()];
  served = 0;
  await sleep(DURATION_MS);
  const [requests, ownUs, tookMs] = [served, cpuUsSince(cpuBefore), performance.now() - startMs];
  const otherUs = (await otherCpuUs()) - otherBeforeUs;

  clients.kill();
  await once(server.close(), 'close');
  // The last decisions must not meet a closed limiter.
  await sleep(100);
  return { perSecond: (1_000 * requests) / tookMs, cpuUs: (ownUs + otherUs) / requests };
}
