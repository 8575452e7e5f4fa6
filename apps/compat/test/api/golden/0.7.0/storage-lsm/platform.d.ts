import { t as Compactor } from "./compactor-KbpSZ5Z0.js";
import { i as Flusher } from "./options-C0Yu0u_I.js";
import { BasicFileSystem } from "@ds/storage";
declare function defaultCompactor(_fileSystem: BasicFileSystem): Compactor | undefined;
declare function defaultFlusher(_fileSystem: BasicFileSystem): Flusher | undefined;
export { defaultCompactor, defaultFlusher };
