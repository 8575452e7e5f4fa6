import { KeyValueStore } from "@ds/storage";
interface KeyVaultOptions {
    readonly store: KeyValueStore;
    readonly randomBytes: (length: number) => Uint8Array;
}
interface Sealed {
    readonly $person: string;
    readonly $sealed: string;
}
interface KeyVault {
    seal(person: string, value: unknown): Promise<Sealed>;
    open<T = unknown>(data: unknown): T;
    erase(person: string): Promise<void>;
}
declare function openKeyVault(options: KeyVaultOptions): KeyVault;
export { openKeyVault as i, KeyVaultOptions as n, Sealed as r, KeyVault as t };
