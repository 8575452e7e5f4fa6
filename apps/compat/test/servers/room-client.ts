/** A client of a room. The tests also bundle this file against the previous release. */
import { Document, list } from '@ds/crdt/document';
import { joinRoom, type Room } from '@ds/crdt/rooms';
import { openBrowserTransport } from '@ds/transport-ws/browser';

type Schema = { items: ReturnType<typeof list<{ name: string; content: string }>> };
type Socket = Parameters<typeof openBrowserTransport>[0]['WebSocket'];

export const schema: Schema = { items: list({ name: '', content: '' }) };

export interface RoomClient {
  readonly document: Document<Schema>;
  readonly room: Room<{ name: string }>;
  close(): Promise<void>;
}

/** @param WebSocket chooses the server of each connection, as a load balancer would */
export function openRoomClient(name: string, WebSocket: NonNullable<Socket>): RoomClient {
  const nodes = { rooms: 'ws://localhost' };
  const transport = openBrowserTransport({ self: name, token: name, nodes, WebSocket });
  const document = new Document({ replica: name, schema });
  const room = joinRoom(document, { name: 'room', transport, presence: { name } });
  const close = (): Promise<void> => {
    room.leave();
    return transport.close();
  };
  return { document, room, close };
}
