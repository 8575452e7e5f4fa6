import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePorts } from '@ds/demo';
import { WebSocket } from 'ws';
import { peer, peerVersion } from '../contender.ts';
import { measure } from './workload.ts';

interface YText {
  readonly length: number;
  insert(at: number, text: string): void;
  observe(listener: (event: unknown, transaction: { local: boolean }) => void): void;
}

interface Provider {
  readonly isSynced: boolean;
  readonly document: {
    readonly clientID: number;
    readonly store: object;
    getText(name: string): YText;
  };
  attach(): void;
  setAwarenessField(name: string, value: unknown): void;
  destroy(): void;
}

const { HocuspocusProvider, HocuspocusProviderWebsocket } = await peer<{
  HocuspocusProvider: new (options: object) => Provider;
  HocuspocusProviderWebsocket: new (options: object) => { destroy(): void };
}>('@hocuspocus/provider');
const { getState } = await peer<{ getState(store: object, client: number): number }>('yjs');

// Redis only relays here, so it stores nothing.
const redisPort = String((await freePorts(1))[0]);
const redis = spawn('redis-server', ['--bind', '127.0.0.1', '--port', redisPort, '--save', ''], {
  stdio: ['ignore', 'pipe', 'inherit'],
});
const exited = once(redis, 'exit');
process.once('exit', () => redis.kill());
try {
  for await (const line of redis.stdout) if (String(line).includes('eady to accept')) break;
  await measure({
    name: 'Hocuspocus',
    version: peerVersion('@hocuspocus/server'),
    configuration:
      'defaults, Redis and database extensions; stores a document 2 to 10 s after an edit',
    program: new URL('hocuspocus-server.js', import.meta.url),
    broker: { pid: redis.pid as number, port: redisPort },
    connect(url) {
      const socket = new HocuspocusProviderWebsocket({ url, WebSocketPolyfill: WebSocket });
      return {
        open(name, onRemoteEdit) {
          const provider = new HocuspocusProvider({ name, websocketProvider: socket });
          provider.attach();
          provider.setAwarenessField('name', 'Guest');
          const { store, clientID } = provider.document;
          const note = provider.document.getText('note');
          note.observe((_, { local }) => local || onRemoteEdit());
          return {
            id: clientID,
            isLoaded: () => provider.isSynced,
            written: () => getState(store, clientID),
            seen: (writer) => getState(store, writer),
            type: (keys) => note.insert(note.length, keys),
            moveCursor: (cursor) => provider.setAwarenessField('cursor', cursor),
            close: () => provider.destroy(),
          };
        },
        close: () => socket.destroy(),
      };
    },
  });
} finally {
  redis.kill();
  await exited;
}
