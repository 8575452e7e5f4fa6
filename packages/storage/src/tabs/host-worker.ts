/** The worker's part in protocol.ts: opens the store, and connects its host to the channels. */
import { systemClock } from '@ds/clock';
import { StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import type { KeyValueStore } from '../key-value-store.ts';
import { openPool } from '../opfs/opfs-file-system.ts';
import { fileSystemNameOf } from '../opfs/store-name.ts';
import type { Encoding } from '../typed/values.ts';
import { StoreHost } from './host.ts';
import {
  type ClientMessage,
  clientName,
  type HostMessage,
  type LobbyMessage,
  lobbyName,
  PROTOCOL_VERSION,
  START,
  STOP,
  type StartMessage,
  toWireError,
  type WorkerMessage,
} from './protocol.ts';

export type OpenTabEngine = (
  directory: string,
  options: { readonly fileSystem: FileSystem; readonly encoding: Encoding },
) => Promise<{ readonly store: KeyValueStore }>;

const tellPage = (message: HostMessage | WorkerMessage): void => globalThis.postMessage(message);

/** Makes this worker host the store that its page names. */
export function serveTabStore(engine: string, open: OpenTabEngine): void {
  if (!('DedicatedWorkerGlobalScope' in globalThis)) {
    const message = 'a store must be served in a dedicated worker; see the option worker';
    throw new StorageError('STORAGE_UNSUPPORTED', message);
  }
  const start = ({ data }: MessageEvent<StartMessage>): void => {
    if (data?.type !== START) return;
    globalThis.removeEventListener('message', start);
    serve(data, engine, open).catch((cause: unknown) => {
      const error = toWireError(cause);
      // The files of the previous host are not closed yet.
      tellPage(error[0] === 'STORAGE_LOCKED' ? { type: 'restart' } : { type: 'failed', error });
    });
  };
  globalThis.addEventListener('message', start);
  tellPage({ type: 'ready' });
}

async function serve(start: StartMessage, engine: string, open: OpenTabEngine): Promise<void> {
  const { name: directory, client: page, encoding } = start;
  const name = fileSystemNameOf(directory);
  let onCleared = (): void => {};
  const fileSystem = await openPool(
    { name, lockTimeoutMs: Number.POSITIVE_INFINITY, onCleared: () => onCleared() },
    { blocksPageCache: false },
  );
  const { store } = await open(directory, { fileSystem, encoding });
  const host = await StoreHost.open({
    store,
    kind: { version: PROTOCOL_VERSION, engine, encoding },
    clock: systemClock,
    newId: () => crypto.randomUUID(),
    confirm: () => fileSystem.syncDirectory('/'),
    onFailure: () => tellPage({ type: 'restart' }),
  });
  onCleared = () => host.stopAsCleared();
  const stop = async (): Promise<void> => {
    host.stop();
    // As when the worker is ended, the next host recovers the store from its log.
    await fileSystem.close();
  };
  const onStopped = (): void => tellPage({ type: 'stopped' });
  globalThis.addEventListener('message', ({ data }: MessageEvent) => {
    // The page has synced, and ending the worker closes whatever a failure has left open.
    if (data?.type === STOP) stop().then(onStopped, onStopped);
    else if (data?.session) host.receive(page, data);
  });
  host.admit(page, tellPage);

  const channels = new Map<string, BroadcastChannel>();
  const disconnect = (client: string): void => {
    channels.get(client)?.close();
    if (channels.delete(client)) host.forget(client);
  };
  const connect = (client: string): BroadcastChannel => {
    const channel = new BroadcastChannel(clientName(client));
    channels.set(client, channel);
    channel.onmessage = ({ data }: MessageEvent<ClientMessage>) => host.receive(client, data);
    const lock = clientName(client);
    void navigator.locks.request(lock, { mode: 'shared', ifAvailable: true }, (granted) => {
      // The client's page may be older than a clearing, so it is served until its goodbye.
      if (granted !== null) return;
      // Granted when the client leaves or its tab dies.
      void navigator.locks.request(lock, { mode: 'shared' }, () => disconnect(client));
    });
    return channel;
  };
  const lobby = new BroadcastChannel(lobbyName(name));
  lobby.onmessage = ({ data }: MessageEvent<LobbyMessage>) => {
    if (data.type === 'goodbye') disconnect(data.client);
    if (data.type !== 'hello' || data.client === page) return;
    const { client } = data;
    const channel = channels.get(client) ?? connect(client);
    host.admit(client, (message) => {
      // Posting on a closed channel would throw.
      if (channels.get(client) === channel) channel.postMessage(message);
    });
  };
  lobby.postMessage({ type: 'hosting' } satisfies LobbyMessage);
}
