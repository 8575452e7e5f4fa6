import { r as FileSystem, t as BasicFileSystem } from "./file-system-Dkmq-vU3.js";
declare function nodeFileSystem(): FileSystem;
declare function privateFileSystem(): FileSystem;
interface HostAccess {
    readonly isPrivate: boolean;
    locate(directory: string): string;
}
declare function hostAccessOf(fileSystem: BasicFileSystem): HostAccess | undefined;
interface InspectTarget {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly entries: boolean;
}
declare function runInspect(usage: string, inspect: (target: InspectTarget) => Iterable<string>): void;
export { type HostAccess, type InspectTarget, hostAccessOf, nodeFileSystem, privateFileSystem, runInspect };
