import { n as CrdtErrorCode, t as CrdtError } from "./errors-Bx1spAI9.js";
import { i as Replicated, t as SyncMessage } from "./sync-message-BtOCOs0U.js";
import { a as DocumentSchema, d as ValueOf, s as DraftOf } from "./document-DEdyfUKL.js";
import { Clock } from "@ds/clock";
interface Presence {
    readonly [name: string]: string | number | boolean;
}
interface Person {
    readonly id: string;
    readonly presence: Presence | null;
}
type PresenceMessage = {
    readonly kind: "here";
    readonly presence: Presence;
    readonly seen: number;
} | {
    readonly kind: "people";
    readonly people: readonly Person[];
    readonly number: number;
    readonly isAll: boolean;
};
type PresenceOf<P extends Presence> = {
    readonly [Name in keyof P]: P[Name] extends string ? string : P[Name] extends number ? number : boolean;
};
type Other<P extends Presence> = PresenceOf<P> & {
    readonly id: string;
};
type Access = "write" | "read" | "none";
type RefusalReason = "no-access" | "read-only" | "not-joined" | "another-document" | "forgotten" | "document-full" | "too-much" | "unavailable";
type RoomMessage = {
    readonly room: string;
} & ({
    readonly kind: "join";
    readonly origin: Uint8Array;
    readonly replica: number;
} | {
    readonly kind: "joined";
    readonly access: "write" | "read";
    readonly settled: number;
    readonly replica?: number;
    readonly heads?: Uint8Array;
} | {
    readonly kind: "leave";
} | {
    readonly kind: "refused";
    readonly reason: RefusalReason;
    readonly limit?: "rooms";
} | {
    readonly kind: "saved";
    readonly known: Uint8Array;
} | PresenceMessage | SyncMessage);
interface RoomChannel {
    send(to: string, message: RoomMessage): unknown;
    onMessage(handle: (from: string, message: RoomMessage) => void): () => void;
    close(): void;
}
interface RoomTransport {
    readonly self: string;
    channel(name: string, decode: (plain: unknown) => RoomMessage): RoomChannel;
    peers(): Iterable<string>;
    onPeer(listener: (event: {
        readonly kind: "up" | "down";
        readonly peer: string;
    }) => void): () => void;
}
interface RoomStatus<P extends Presence = Presence> {
    readonly isConnected: boolean;
    readonly isLoaded: boolean;
    readonly isSaved: boolean;
    readonly access: Access | undefined;
    readonly problem: RoomProblem | undefined;
    readonly others: readonly Other<P>[];
}
interface RoomProblem {
    readonly reason: RefusalReason | "replica-taken";
    readonly message: string;
}
interface RoomOptions<P extends Presence = Presence> {
    readonly name: string;
    readonly transport: RoomTransport;
    readonly presence?: P;
    readonly exchangeMs?: number;
    readonly clock?: Pick<Clock, "setTimer">;
}
interface SharedDocument extends Replicated {
    readonly replica: number;
    readonly edits: number;
    clearUndo?(edits: number): void;
    onChange(listener: (change: unknown, origin: "local" | "remote") => void): () => void;
}
declare function joinRoom<P extends Presence = Presence>(document: SharedDocument, options: RoomOptions<P>): Room<P>;
declare class Room<P extends Presence = Presence> {
    #private;
    constructor(document: SharedDocument, options: RoomOptions<P>);
    get status(): RoomStatus<P>;
    get onStatus(): (listener: () => void) => () => void;
    setPresence(presence: Partial<PresenceOf<P>>): void;
    leave(): void;
    close(): void;
    [Symbol.dispose](): void;
}
type Operation = {
    readonly type: "put";
    readonly key: Uint8Array;
    readonly value: Uint8Array;
} | {
    readonly type: "deleteRange";
    readonly prefix: Uint8Array;
};
interface RoomStore {
    get(key: Uint8Array): Uint8Array | undefined;
    range(bounds: {
        readonly prefix: Uint8Array;
    }): Iterable<{
        readonly key: Uint8Array;
        readonly value: Uint8Array;
    }>;
    write(batch: readonly Operation[], options: {
        readonly durable: boolean;
    }): Promise<void>;
}
interface RoomsOptions {
    readonly transport: RoomTransport;
    readonly store: RoomStore;
    readonly access: (room: string, peer: string) => Access | Promise<Access>;
    readonly onChange?: (room: string) => unknown;
    readonly onFailure?: (error: unknown, room: string) => void;
    readonly maxDocumentBytes?: number;
    readonly pruneAfterMs?: number;
    readonly forgetAfterMs?: number;
    readonly maxRoomsPerPeer?: number;
    readonly maxBytesPerSecond?: number;
    readonly lingerMs?: number;
    readonly exchangeMs?: number;
    readonly clock?: Clock;
    readonly random?: () => number;
}
interface RoomsStatus {
    readonly rooms: {
        readonly [name: string]: readonly string[];
    };
    readonly refused: {
        readonly [reason in RefusalReason]?: number;
    };
}
declare class Rooms {
    #private;
    constructor(options: RoomsOptions);
    status(): RoomsStatus;
    recheck(room?: string): Promise<void>;
    read(room: string): Uint8Array | undefined;
    value<S extends DocumentSchema>(room: string, schema: S): ValueOf<S>;
    change<S extends DocumentSchema>(room: string, schema: S, edit: (draft: DraftOf<S>) => unknown): Promise<void>;
    delete(room: string): Promise<void>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { type Access, CrdtError, type CrdtErrorCode, type Other, type Presence, type PresenceOf, type RefusalReason, type Room, type RoomChannel, type RoomMessage, type RoomOptions, type RoomProblem, type RoomStatus, type RoomStore, type RoomTransport, Rooms, type RoomsOptions, type RoomsStatus, type SharedDocument, joinRoom };
