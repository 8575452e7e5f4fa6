/** A room server and one client that edits a list, in one process. */
import { Document, list } from '@ds/crdt/document';
import { joinRoom, Rooms } from '@ds/crdt/rooms';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';

const network = new MemoryNetwork();
const store = new MemoryStore();
const rooms = new Rooms({ transport: network.join('server'), store, access: () => 'write' });

const document = new Document({ replica: 1, schema: { todos: list({ title: '' }) } });
const room = joinRoom(document, { name: 'groceries', transport: network.join('alice') });
document.change(({ todos }) => todos.push({ title: 'Buy milk' }));

await new Promise<void>((resolve) => {
  room.onStatus(() => {
    if (room.status.isConnected && room.status.isSaved) resolve();
  });
});
console.log('on the server:', rooms.status().rooms);
room.leave();
await rooms.close();
