import { s as Cluster, w as WaitOptions } from "./cluster-BInKtWD1.js";
import { IncomingMessage, ServerResponse } from "node:http";
interface TokenInfo {
    readonly name: string;
    readonly id: string;
    readonly grants: readonly string[];
    readonly createdAtMs: number;
    readonly revokedAtMs?: number | undefined;
}
interface Tokens {
    create(name: string, grants: readonly string[], options?: WaitOptions): Promise<string>;
    list(options?: WaitOptions): Promise<TokenInfo[]>;
    grant(name: string, grants: readonly string[], options?: WaitOptions): Promise<TokenInfo>;
    ungrant(name: string, grants: readonly string[], options?: WaitOptions): Promise<TokenInfo>;
    revoke(name: string, options?: WaitOptions): Promise<void>;
}
declare function tokensOf(cluster: Cluster): Tokens;
interface BackupStoresOptions extends WaitOptions {
    readonly stores?: readonly string[] | undefined;
    readonly objects?: boolean | undefined;
    readonly allowStale?: boolean | undefined;
    readonly compress?: boolean | undefined;
    readonly encryptionKey?: string | undefined;
}
declare function backupStores(cluster: Cluster, options?: BackupStoresOptions): AsyncIterable<Uint8Array>;
export { tokensOf as a, Tokens as i, backupStores as n, TokenInfo as r, BackupStoresOptions as t };
