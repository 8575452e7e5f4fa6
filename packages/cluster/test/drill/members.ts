/** The member processes of the drill, each with a limited heap. */
import { type ChildProcess, fork } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { openCluster, type StoreChanges } from '../../src/index.ts';

export const STORE = 'bank';
export const TOKEN = 'the token of the drill, which is long enough';
const KEY = 'the key of the drill, which is long enough too';
/** With the young generation, V8's limit for the whole heap is then below 256 MB. */
const HEAP_FLAGS: readonly string[] = ['--max-old-space-size=200'];
const HEAP_SAMPLE_MS = 100;

interface Settings {
  readonly self: string;
  readonly directory: string;
  readonly members: Record<string, string>;
}

type Message =
  | { readonly type: 'heap'; readonly bytes: number }
  | { readonly type: 'ready' }
  | { readonly type: 'phase'; readonly phase: string }
  | { readonly type: 'done' };

/** The body of a member's process. A failed alteration ends it, and so the drill. */
export async function serve(settings: Settings): Promise<void> {
  const send = (message: Message): void => void process.send!(message);
  process.on('disconnect', () => process.exit());
  let peak = 0;
  setInterval(() => {
    const bytes = getHeapStatistics().used_heap_size;
    if (bytes > peak) send({ type: 'heap', bytes });
    peak = Math.max(peak, bytes);
  }, HEAP_SAMPLE_MS);
  const secrets = { key: KEY, token: TOKEN };
  const cluster = await openCluster({
    ...settings,
    ...secrets,
    name: 'drill',
    bootstrap: true,
    onProblem() {},
  });
  process.on('message', async (changes: StoreChanges) => {
    await cluster.stores.alter(STORE, changes, {
      onProgress: ({ phase, waitingFor }) =>
        send({ type: 'phase', phase: waitingFor ? `${phase}: ${waitingFor}` : phase }),
    });
    send({ type: 'done' });
  });
  await cluster.stores.list();
  send({ type: 'ready' });
}

/** Emits `'phase'` with each progress of an alteration. */
export class Members extends EventEmitter implements AsyncDisposable {
  /** The highest sample of any member. */
  peakHeapBytes = 0;
  kills = 0;
  readonly #directory: string;
  readonly #addresses: Record<string, string>;
  readonly #children = new Map<string, ChildProcess>();

  constructor(directory: string, addresses: Record<string, string>) {
    super();
    this.#directory = directory;
    this.#addresses = addresses;
  }

  async start(self: string): Promise<void> {
    const settings = { self, directory: join(this.#directory, self), members: this.#addresses };
    const child = fork(process.argv[1]!, ['member', JSON.stringify(settings)], {
      execArgv: [...process.execArgv, ...HEAP_FLAGS],
    });
    this.#children.set(self, child);
    child.on('message', (message: Message) => {
      if (message.type === 'phase') this.emit('phase', message.phase);
      if (message.type !== 'heap') return;
      this.peakHeapBytes = Math.max(this.peakHeapBytes, message.bytes);
    });
    child.on('exit', (code, signal) => {
      if (this.#children.get(self) === child) throw new Error(`'${self}' died: ${code ?? signal}`);
    });
    await next(child, 'ready');
  }

  async kill(self: string): Promise<void> {
    const child = this.#children.get(self)!;
    this.#children.delete(self);
    this.kills += 1;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }

  alter(self: string, changes: StoreChanges): Promise<unknown> {
    const child = this.#children.get(self)!;
    child.send(changes);
    return next(child, 'done');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#children.keys()].map((self) => this.kill(self)));
  }
}

function next<Type extends Message['type']>(child: ChildProcess, type: Type) {
  return new Promise<Message & { type: Type }>((resolve) => {
    const listen = (message: Message): void => {
      if (message.type !== type) return;
      child.off('message', listen);
      resolve(message as Message & { type: Type });
    };
    child.on('message', listen);
  });
}
