import { t as OpenPlatformFileSystem } from "./platform-file-system-BAPNeHI3.js";
declare const openPlatformFileSystem: OpenPlatformFileSystem;
export { openPlatformFileSystem };
