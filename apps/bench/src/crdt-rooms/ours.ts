import { Document, text } from '@ds/crdt/document';
import { joinRoom } from '@ds/crdt/rooms';
import { openBrowserTransport } from '@ds/transport-ws/browser';
import { WebSocket } from 'ws';
import { ownVersion } from '../contender.ts';
import { measure } from './workload.ts';

const schema = { note: text() };

await measure({
  name: '@ds/crdt',
  version: ownVersion('@ds/crdt'),
  configuration: 'defaults; an edit is committed before it is forwarded',
  program: new URL('our-server.js', import.meta.url),
  connect(url) {
    const self = crypto.randomUUID();
    const transport = openBrowserTransport({ self, token: self, nodes: { rooms: url }, WebSocket });
    return {
      open(name, onRemoteEdit) {
        const document = new Document({ replica: self, schema });
        const room = joinRoom(document, {
          name,
          transport,
          presence: { name: 'Guest', cursor: '' },
        });
        document.onChange((_, origin) => origin === 'remote' && onRemoteEdit());
        return {
          id: document.replica,
          isLoaded: () => room.status.isLoaded,
          written: () => document.edits,
          seen: (writer) => document.version().get(writer) ?? 0,
          type: (keys) => void document.change(({ note }) => note.insert(note.length, keys)),
          moveCursor: (cursor) => room.setPresence({ cursor }),
          close: () => room.leave(),
        };
      },
      close: () => transport.close(),
    };
  },
});
