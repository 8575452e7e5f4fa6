import { r as FileSystem } from "./file-system-T8_4WciB.js";
declare function nodeFileSystem(): FileSystem;
declare function privateFileSystem(): FileSystem;
interface InspectTarget {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly entries: boolean;
}
declare function runInspect(usage: string, inspect: (target: InspectTarget) => Iterable<string>): void;
export { type InspectTarget, nodeFileSystem, privateFileSystem, runInspect };
