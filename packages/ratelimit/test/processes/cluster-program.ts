/** A primary that asks its workers to call their limiters, reloads them, and prints what it saw. */
import cluster, { type Worker } from 'node:cluster';
import { once } from 'node:events';
import { ProcessRelay } from '@ds/transport/processes';
import { connectLimiter, serveLimiters } from '../../src/processes.ts';
import { reserve } from '../../src/reservations.ts';

const BLOCK_MS = 30 * 86_400_000;

async function worker(): Promise<void> {
  const patient = { name: 'api', timeoutMs: 50_000, whenUnavailable: 'deny' } as const;
  const api = await connectLimiter({ ...patient, limit: 1_000, per: 'month' });
  const logins = await connectLimiter({ ...patient, limit: 1, per: 'day', blockMs: BLOCK_MS });
  let release: (() => unknown) | undefined;
  const jobs = {
    async burst() {
      const decisions = await Promise.all(Array.from({ length: 300 }, () => api.decide('k')));
      return decisions.filter(({ allowed }) => allowed).length;
    },
    // 12 MB of keys in one turn, which is three times the transport's send queue.
    async flood() {
      const policy = { ...patient, limit: 100, per: 'month' } as const;
      const limiters = await Promise.all([1, 2, 3].map(() => connectLimiter(policy)));
      const key = 'k'.repeat(1_000);
      const calls = Array.from({ length: 12_000 }, (_, nth) => limiters[nth % 3]!.decide(key));
      return (await Promise.all(calls)).filter(({ allowed }) => allowed).length;
    },
    async stalled() {
      const limiter = await connectLimiter({ name: 'stalled', limit: 1, per: 'month' });
      await limiter.decide('k');
      const decision = limiter.decide('k');
      await new Promise(setImmediate);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_200);
      return (await decision).allowed;
    },
    tooLarge: async () => String((await api.decide('\ud800', 1_001)).retryAfterMs),
    reserve: async () => void ({ release } = await reserve(logins, 'ada', 1)),
    release: () => release?.(),
    isBlocked: async () => (await logins.decide('ada')).retryAfterMs > BLOCK_MS / 2,
    reset: () => logins.reset('ada'),
    outage: () => api.decide('k').catch(({ code }) => code),
  };
  process.on('message', async ({ job }: { job?: keyof typeof jobs }) => {
    if (job !== undefined) process.send!({ result: (await jobs[job]()) ?? null });
  });
  process.send!({ result: 'ready' });
}

function ask(worker: Worker, job?: string): Promise<unknown> {
  if (job !== undefined) worker.send({ job });
  return new Promise((resolve) =>
    worker.on('message', function listen({ result }) {
      if (result === undefined) return;
      worker.off('message', listen);
      resolve(result);
    }),
  );
}

async function primary(): Promise<void> {
  const service = await serveLimiters();
  // The application's own relay must not disturb the service.
  const relay = new ProcessRelay();
  const start = async (): Promise<Worker> => {
    const forked = relay.add(cluster.fork());
    await ask(forked);
    return forked;
  };
  const [disconnected, killed] = await Promise.all([start(), start()]);
  const before = await Promise.all([ask(disconnected, 'burst'), ask(killed, 'burst')]);
  killed.process.kill('SIGKILL');
  const [exitCode] = await once(disconnected.disconnect(), 'exit');
  const [a, b] = await Promise.all([start(), start()]);
  const after = (await Promise.all([ask(a, 'burst'), ask(b, 'burst')])) as number[];
  const tooLarge = await ask(a, 'tooLarge');
  const flood = await ask(a, 'flood');
  const stalled = await ask(a, 'stalled');
  const blocks = [];
  for (const job of ['reserve', 'release', 'reset']) {
    await ask(a, job);
    blocks.push(await ask(b, 'isBlocked'));
  }
  await service.close();
  const outage = await ask(a, 'outage');
  const seen = {
    before,
    exitCode,
    after: after[0]! + after[1]!,
    tooLarge,
    flood,
    stalled,
    blocks,
    outage,
  };
  console.log(JSON.stringify(seen));
  cluster.disconnect();
}

void (cluster.isPrimary ? primary() : worker());
