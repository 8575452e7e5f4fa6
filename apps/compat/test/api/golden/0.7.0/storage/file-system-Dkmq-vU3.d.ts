import { Clock } from "@ds/clock";
interface OpenOptions {
    readonly mode: "read" | "write" | "create";
}
interface File {
    readonly path: string;
    read(position: number, target: Uint8Array): number;
    write(position: number, data: Uint8Array): void;
    truncate(size: number): void;
    preallocate(size: number): void;
    size(): number;
    datasync(): Promise<void>;
    datasyncBlocking?(): void;
    close(): void;
}
interface Lock {
    readonly path: string;
    readonly id: number;
    release(): void;
}
interface FileSystem {
    resolve(path: string): string;
    readonly clock?: Pick<Clock, "monotonic" | "setTimer"> | undefined;
    readonly memoryBytes?: number | undefined;
    open(path: string, options: OpenOptions): File;
    rename(from: string, to: string): void;
    link(existing: string, added: string): void;
    remove(path: string): void;
    list(directory: string): string[];
    mkdir(directory: string): void;
    lock(path: string): Lock;
    syncDirectory(directory: string): Promise<void>;
    freeBytes?(directory: string): number | undefined;
    volumeBytes?(directory: string): number | undefined;
}
interface BasicFileSystem extends Omit<FileSystem, "resolve" | "lock"> {
    resolve?(path: string): string;
    lock(path: string): Omit<Lock, "id"> & {
        readonly id?: number;
    };
}
export { OpenOptions as a, Lock as i, File as n, FileSystem as r, BasicFileSystem as t };
