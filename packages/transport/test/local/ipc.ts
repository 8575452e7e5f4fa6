/** The two ends of an IPC channel within one process. Like Node's, it carries JSON in order. */
import { EventEmitter } from 'node:events';

export class IpcEnd extends EventEmitter {
  /** The messages that this end has written. */
  readonly sent: object[] = [];
  other: IpcEnd | undefined;
  connected = true;

  send(message: object, _handle?: unknown, _options?: unknown, done?: (error: null) => void): void {
    const copy = JSON.parse(JSON.stringify(message));
    const { other } = this;
    this.sent.push(copy);
    queueMicrotask(() => other?.emit('message', copy));
    done?.(null);
  }

  /** Breaks the channel, and tells this end with `event`. */
  end(event: 'disconnect' | 'exit'): void {
    if (this.other) this.other.other = undefined;
    this.other = undefined;
    this.connected = false;
    this.emit(event);
  }
}

export function ipcPair(): { inParent: IpcEnd; inChild: IpcEnd } {
  const [inParent, inChild] = [new IpcEnd(), new IpcEnd()];
  inParent.other = inChild;
  inChild.other = inParent;
  return { inParent, inChild };
}
