/** Plays the primary of `node:cluster` and its workers in this process. Only for isolated tests. */
import { EventEmitter } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { vi } from 'vitest';

/** One end of an IPC channel. Like Node's, it carries JSON in order. */
class Channel extends EventEmitter {
  other: Channel | undefined;
  /** The messages that a stalled receiver has not read. */
  unread: object[] | undefined;

  send(message: object): void {
    const copy = JSON.parse(JSON.stringify(message));
    if (this.unread) this.unread.push(copy);
    else void setImmediate().then(() => this.other?.emit('message', copy));
  }
}

/** Rejects if `call` waits for more than messages. It counts turns, so load does not affect it. */
export async function promptly<T>(call: Promise<T>): Promise<T> {
  let isSettled = false;
  const end = (): void => void (isSettled = true);
  call.then(end, end);
  for (let turn = 0; turn < 500 && !isSettled; turn += 1) await setImmediate();
  if (!isSettled) throw new Error('the call has no answer');
  return call;
}

async function inProcess<T>(channel: Channel, cluster: object, open: () => Promise<T>): Promise<T> {
  const { env, nextTick, getBuiltinModule: real } = process;
  const getBuiltinModule = (name: string) => (name === 'node:cluster' ? cluster : real(name));
  vi.stubGlobal('process', Object.assign(channel, { env, nextTick, getBuiltinModule }));
  try {
    return await promptly(open());
  } finally {
    vi.unstubAllGlobals();
  }
}

export class FakeCluster extends EventEmitter {
  readonly isWorker = false;
  readonly #toPrimary: Channel[] = [];

  stallPrimary(): void {
    for (const channel of this.#toPrimary) channel.unread ??= [];
  }

  resumePrimary(): void {
    for (const channel of this.#toPrimary) {
      const { unread = [] } = channel;
      channel.unread = undefined;
      for (const message of unread) channel.send(message);
    }
  }

  inPrimary<T>(open: () => Promise<T>): Promise<T> {
    return inProcess(new Channel(), this, open);
  }

  inNewWorker<T>(open: () => Promise<T>): Promise<T> {
    const [inParent, inChild] = [new Channel(), new Channel()];
    [inParent.other, inChild.other] = [inChild, inParent];
    this.#toPrimary.push(inChild);
    this.emit('fork', inParent);
    return inProcess(inChild, { isWorker: true }, open);
  }
}
