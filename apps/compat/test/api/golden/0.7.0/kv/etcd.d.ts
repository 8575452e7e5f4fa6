import { f as Kv } from "./kv-D0PXcHBO.js";
interface EtcdTls {
    readonly ca?: string | Uint8Array | undefined;
    readonly cert?: string | Uint8Array | undefined;
    readonly key?: string | Uint8Array | undefined;
    readonly servername?: string | undefined;
}
interface EtcdKvOptions {
    readonly endpoints: readonly string[];
    readonly prefix?: string | undefined;
    readonly tls?: EtcdTls | undefined;
    readonly user?: string | undefined;
    readonly password?: string | undefined;
    readonly clusterId?: string | undefined;
    readonly timeoutMs?: number | undefined;
    readonly maxTxnOps?: number | undefined;
    readonly maxRequestBytes?: number | undefined;
}
interface EtcdKvStatus {
    readonly clusterId: string;
    readonly endpoint: string;
    readonly failovers: number;
}
interface EtcdKv extends Kv {
    status(): EtcdKvStatus;
}
declare function connectEtcdKv(options: EtcdKvOptions): Promise<EtcdKv>;
export { type EtcdKv, type EtcdKvOptions, type EtcdKvStatus, type EtcdTls, connectEtcdKv };
