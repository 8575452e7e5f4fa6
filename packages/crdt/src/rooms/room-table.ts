/**
 * What a server holds in memory for each room, and when it lets go of it.
 *
 * A loaded room without members lingers for `lingerMs`, and is then unloaded, unless it has unsaved
 * changes, is building a checkpoint, or the application is using it.
 *
 * Invariant: a room has a record only while a field of it is in use, so memory does not grow with the
 * number of rooms that were ever opened.
 */
import type { Timer } from '@ds/clock';
import type { Semaphore } from '@ds/internal';
import type { HostedRoom } from './hosted-room.ts';
import type { RoomLog } from './room-log.ts';
import type { RoomsSettings } from './rooms-options.ts';
import type { ServerDocument } from './server-document.ts';

/** Beyond this many loaded idle rooms, further ones are unloaded after `CROWDED_LINGER_MS`. */
const MAX_LINGERING = 200;
const CROWDED_LINGER_MS = 20;

class RoomRecord<Log extends RoomLog> {
  /** Set while the room is loaded. */
  hosted: HostedRoom<Log> | undefined;
  /** Set while it is loaded and has no members. */
  lingerTimer: Timer | undefined;

  // The rest is work that waits for a journal, and that continues if the room is loaded again.

  /** The read that is loading the room. */
  loading: Promise<void> | undefined;
  /** Serializes the unfinished calls of `change` and `delete`, which keep the room loaded. */
  writeQueue: Semaphore | undefined;
  /** The number of unfinished calls of `delete`. */
  deletions = 0;
  /** The number of the application's callbacks that are running. They keep the room loaded. */
  callbacks = 0;
  /** What those callbacks read if the room had to be closed nonetheless. */
  closedDocument: ServerDocument | undefined;
  /** Whether an append had an unknown outcome, so that `onChange` must run after the next read. */
  isReportOwed = false;

  get isPinned(): boolean {
    return this.writeQueue !== undefined || this.callbacks > 0;
  }

  get isInUse(): boolean {
    const isOpen = this.hosted !== undefined || this.loading !== undefined;
    return isOpen || this.isPinned || this.deletions > 0 || this.isReportOwed;
  }
}

export interface RoomTableListener<Log extends RoomLog> {
  /** Takes a room that has lingered and is no longer in the table, and must close it. */
  expired(room: HostedRoom<Log>): void;
}

export class RoomTable<Log extends RoomLog = RoomLog> {
  readonly #settings: Pick<RoomsSettings, 'clock' | 'lingerMs'>;
  readonly #listener: RoomTableListener<Log>;
  readonly #records: Map<string, RoomRecord<Log>> = new Map();
  /** The number of records with a `lingerTimer`. */
  #lingering = 0;

  constructor(
    settings: Pick<RoomsSettings, 'clock' | 'lingerMs'>,
    listener: RoomTableListener<Log>,
  ) {
    this.#settings = settings;
    this.#listener = listener;
  }

  /** Returns a room if it is loaded. */
  get(name: string): HostedRoom<Log> | undefined {
    return this.#records.get(name)?.hosted;
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /** Returns the loaded rooms, in the order in which they were loaded. */
  loaded(): HostedRoom<Log>[] {
    return [...this.#records.values()].flatMap(({ hosted }) => hosted ?? []);
  }

  recordOf(name: string): Readonly<RoomRecord<Log>> | undefined {
    return this.#records.get(name);
  }

  /** Changes a room's record, which is created or dropped as the invariant requires. */
  update(name: string, change: (record: RoomRecord<Log>) => unknown): void {
    const record = this.#records.get(name) ?? new RoomRecord();
    change(record);
    if (record.isInUse) this.#records.set(name, record);
    else this.#records.delete(name);
  }

  add(room: HostedRoom<Log>): HostedRoom<Log> {
    const record = this.#records.get(room.name) ?? new RoomRecord();
    record.hosted = room;
    // Moves the record to the end, for the order of `loaded`.
    this.#records.delete(room.name);
    this.#records.set(room.name, record);
    return room;
  }

  /** Takes a room out of the table. The caller must close it. */
  remove({ name }: HostedRoom<Log>): void {
    this.stopLingering(name);
    this.update(name, (record) => (record.hosted = undefined));
  }

  /** Schedules the unloading of a room that has no members, unless it is scheduled already. */
  lingerIfEmpty(room: HostedRoom<Log>): void {
    const record = this.#records.get(room.name);
    if (record === undefined || record.lingerTimer !== undefined || room.members.size > 0) return;

    const { clock, lingerMs } = this.#settings;
    // Otherwise a client could exhaust memory by joining and leaving many rooms.
    const isCrowded = this.#lingering >= MAX_LINGERING;
    const delayMs = isCrowded ? Math.min(lingerMs, CROWDED_LINGER_MS) : lingerMs;
    record.lingerTimer = clock.setTimer(delayMs, () => this.#unloadIfIdle(room, record));
    this.#lingering += 1;
  }

  stopLingering(name: string): void {
    const record = this.#records.get(name);
    if (record?.lingerTimer === undefined) return;
    record.lingerTimer.cancel();
    record.lingerTimer = undefined;
    this.#lingering -= 1;
  }

  /** Keeps the lingering rooms from expiring while the server closes them itself. */
  cancelTimers(): void {
    for (const { lingerTimer } of this.#records.values()) lingerTimer?.cancel();
  }

  #unloadIfIdle(room: HostedRoom<Log>, record: RoomRecord<Log>): void {
    this.stopLingering(room.name);
    if (!room.isSaved || room.isBuildingCheckpoint || record.isPinned) {
      this.lingerIfEmpty(room);
      return;
    }

    this.remove(room);
    this.#listener.expired(room);
  }
}
