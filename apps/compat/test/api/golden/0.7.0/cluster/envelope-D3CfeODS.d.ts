type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
interface BackupKeyOptions {
    readonly encryptionKey?: string | undefined;
}
export { Bytes as n, BackupKeyOptions as t };
