import { r as FileSystem } from "./file-system-Dkmq-vU3.js";
interface OpfsFileSystemOptions {
    readonly name: string;
    readonly lockTimeoutMs?: number | undefined;
    readonly spareFiles?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface OpfsFileSystem extends FileSystem, AsyncDisposable {
    close(): Promise<void>;
}
declare function openOpfsFileSystem(options: OpfsFileSystemOptions): Promise<OpfsFileSystem>;
export { type OpfsFileSystem, type OpfsFileSystemOptions, openOpfsFileSystem };
