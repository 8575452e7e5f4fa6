import { t as BasicFileSystem } from "./file-system-Dkmq-vU3.js";
interface PlatformFileSystem {
    readonly fileSystem: BasicFileSystem;
    close(): Promise<void>;
}
type OpenPlatformFileSystem = (directory: string) => Promise<PlatformFileSystem>;
export { OpenPlatformFileSystem as t };
