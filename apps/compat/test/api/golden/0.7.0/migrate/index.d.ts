import { FileSystem, KeyValueStore } from "@ds/storage";
import { BlockCodec } from "@ds/storage-lsm";
import { CodedError } from "@ds/internal";
interface SkippedPath {
    readonly path: string;
    readonly reason: string;
}
type MigrateErrorCode = "MIGRATE_NOT_A_DIRECTORY" | "MIGRATE_IN_USE" | "MIGRATE_CORRUPT" | "MIGRATE_UNSUPPORTED" | "MIGRATE_MISMATCH" | "MIGRATE_FAILED";
interface MigrateErrorOptions {
    readonly path?: string | undefined;
    readonly cause?: unknown;
}
declare class MigrateError extends CodedError<MigrateErrorCode> {
    protected static override readonly codePrefix = "MIGRATE_";
    override readonly name = "MigrateError";
    readonly path: string | undefined;
    constructor(code: MigrateErrorCode, message: string, options?: MigrateErrorOptions);
}
interface MigrateOptions {
    readonly directory: string;
    readonly dryRun?: boolean;
    readonly btreeKind?: "plain" | "forest" | undefined;
    readonly codecs?: readonly BlockCodec[];
    readonly onProgress?: (progress: MigrateProgress) => void;
    readonly signal?: AbortSignal;
    readonly fileSystem?: FileSystem;
}
interface MigrateProgress {
    readonly kind: string;
    readonly paths: readonly string[];
    readonly phase: "converting" | "verifying" | "replacing";
    readonly records: number;
}
interface UnitReport {
    readonly kind: string;
    readonly paths: readonly string[];
    readonly status: "converted" | "pending" | "failed";
    readonly error?: MigrateError;
}
interface MigrateReport {
    readonly units: readonly UnitReport[];
    readonly skipped: readonly SkippedPath[];
}
declare function migrate(options: MigrateOptions): Promise<MigrateReport>;
declare function convertNotesStore(store: KeyValueStore): Promise<string | undefined>;
declare function convertSavedText(saved: Uint8Array): Uint8Array;
declare function convertTextUpdate(update: Uint8Array): Uint8Array;
export { MigrateError, type MigrateErrorCode, type MigrateErrorOptions, type MigrateOptions, type MigrateProgress, type MigrateReport, type SkippedPath, type UnitReport, convertNotesStore, convertSavedText, convertTextUpdate, migrate };
