import { r as FileSystem } from "./file-system-Dkmq-vU3.js";
import { s as KeyValueStore } from "./key-value-store-BSK7_9PG.js";
import { Coverage, Coverage as Coverage$1 } from "@ds/internal";
import { TestRunner } from "@ds/clock/conformance";
interface FileSystemUnderTest {
    readonly fileSystem: FileSystem;
    readonly root: string;
    close(): void | Promise<void>;
}
interface FileSystemAbilities<Subject> {
    crash?(subject: Subject): FileSystem | Promise<FileSystem>;
    failNextDatasync?(subject: Subject): void;
    fill?(subject: Subject): void | Promise<void>;
    lockAndDie?(subject: Subject, path: string): void | Promise<void>;
    secondView?(subject: Subject): FileSystem | Promise<FileSystem>;
}
interface FileSystemConformance<Subject extends FileSystemUnderTest> extends TestRunner, FileSystemAbilities<Subject> {
    create(): Subject | Promise<Subject>;
}
declare function fileSystemConformance<Subject extends FileSystemUnderTest>(options: FileSystemConformance<Subject>): Coverage$1;
interface KeyValueStoreUnderTest {
    readonly store: KeyValueStore;
    close(): void | Promise<void>;
}
interface KeyValueStoreAbilities<Subject> {
    reopen?(subject: Subject): Promise<KeyValueStore>;
    crash?(subject: Subject): Promise<KeyValueStore>;
    failNextSync?(subject: Subject): void;
    corrupt?(subject: Subject): Promise<KeyValueStore>;
}
interface KeyValueStoreConformance<Subject extends KeyValueStoreUnderTest> extends TestRunner, KeyValueStoreAbilities<Subject> {
    create(): Subject | Promise<Subject>;
    seed?: number;
    steps?: number;
}
declare function keyValueStoreConformance<Subject extends KeyValueStoreUnderTest>(options: KeyValueStoreConformance<Subject>): Coverage$1;
export { type Coverage, type FileSystemAbilities, type FileSystemConformance, type FileSystemUnderTest, type KeyValueStoreAbilities, type KeyValueStoreConformance, type KeyValueStoreUnderTest, fileSystemConformance, keyValueStoreConformance };
