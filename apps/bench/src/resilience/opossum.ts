/** The breaker that most take; it has a time limit, and no retries. */
import { peer, peerVersion } from '../contender.ts';
import { answer, calls, run } from './calls.ts';

interface Breaker {
  fire(): Promise<unknown>;
  shutdown(): void;
}

type Opossum = new (
  operation: () => Promise<unknown>,
  options?: { timeout?: number | false },
) => Breaker;

const { default: Opossum } = await peer<{ default: Opossum }>('opossum');
const limited = new Opossum(answer, { timeout: 1_000 });
const alone = new Opossum(answer, { timeout: false });

await run(
  {
    name: 'opossum',
    version: peerVersion('opossum'),
    configuration: 'defaults; a. with a timeout and without retries',
  },
  {
    'a. breaker, retry and time limit': calls(() => limited.fire()),
    'b. breaker alone': calls(() => alone.fire()),
  },
);
limited.shutdown();
alone.shutdown();
