/** A room server with clients that connect and disconnect. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { Document, list } from '../../src/document.ts';
import {
  joinRoom,
  type Room,
  Rooms,
  type RoomsOptions,
  type RoomTransport,
} from '../../src/rooms.ts';

type Presence = { name: string; colour: number };
type Schema = { todos: ReturnType<typeof list<{ title: string; done: boolean }>> };
type Doc = Document<Schema>;

export const presence: Presence = { name: 'Somebody', colour: 0 };
export const schema: Schema = { todos: list({ title: '', done: false }) };

export interface Page {
  readonly document: Doc;
  readonly room: Room<Presence>;
  readonly self: string;
  readonly transport: RoomTransport & { close(): Promise<void> };
  add(title: string): void;
  titles(): string[];
}

/** Advances one shared clock, and lets the store's writes complete in between. */
export class TestServer {
  readonly clock: ManualClock = new ManualClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock });
  readonly store: MemoryStore = new MemoryStore();
  rooms: Rooms;
  #pages = 0;

  constructor(options: Partial<RoomsOptions> = {}) {
    this.rooms = this.open(options);
  }

  open(options: Partial<RoomsOptions> = {}): Rooms {
    const transport = this.network.join('server');
    const { clock, store } = this;
    this.rooms = new Rooms({ transport, store, clock, access: () => 'write', ...options });
    return this.rooms;
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 10) {
      this.clock.advance(10);
      // A store write takes a few microtasks.
      for (let turn = 0; turn < 10; turn += 1) await undefined;
    }
  }

  page(name: string, given?: Doc): Page {
    const document = given ?? new Document({ replica: ++this.#pages, schema });
    const self = `page-${document.replica}`;
    const transport = this.network.join(self);
    for (let other = 1; other < document.replica; other += 1) {
      this.network.cut(self, `page-${other}`);
    }
    const room = joinRoom(document, { name, transport, presence, clock: this.clock });
    const add = (title: string): void => void document.change(({ todos }) => todos.push({ title }));
    const titles = (): string[] => document.value.todos.map(({ title }) => title);
    return { document, room, add, titles, self, transport };
  }
}
