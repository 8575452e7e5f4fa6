/** The server migrates a field from a comma-separated string to a list, while an old client edits. */
import { Document, list } from '@ds/crdt/document';
import { joinRoom, Rooms } from '@ds/crdt/rooms';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';

const oldSchema = { guests: '' };
const newSchema = { guestList: list('') };
// `migrated` records the old value that was last converted.
const serverSchema = { ...oldSchema, ...newSchema, migrated: '' };

/** Idempotent: converts only the names that were added since the last call. */
function migrate(name: string): Promise<void> {
  return rooms.change(name, serverSchema, (draft) => {
    if (draft.guests === draft.migrated) return;
    const converted = draft.migrated.split(',');
    const added = draft.guests.split(',').filter((guest) => guest && !converted.includes(guest));
    draft.guestList.push(...added);
    draft.migrated = draft.guests;
  });
}

const network = new MemoryNetwork();
const rooms: Rooms = new Rooms({
  transport: network.join('server'),
  store: new MemoryStore(),
  // Migrate stored documents before a client joins, and edits of old clients as they arrive.
  access: (name) => migrate(name).then(() => 'write'),
  onChange: migrate,
});

const before = new Document({ replica: 1, schema: oldSchema });
const after = new Document({ replica: 2, schema: newSchema });
const joined = [before, after].map((document) =>
  joinRoom(document, { name: 'party', transport: network.join(`client-${document.replica}`) }),
);

for (const guests of ['Ann,Ben', 'Ann,Ben,Cem']) {
  before.change((draft) => Object.assign(draft, { guests }));
  await new Promise<void>((resolve) => {
    after.onChange(() => after.value.guestList.join() === guests && resolve());
  });
  console.log(after.value.guestList);
}
for (const room of joined) room.leave();
await rooms.close();
