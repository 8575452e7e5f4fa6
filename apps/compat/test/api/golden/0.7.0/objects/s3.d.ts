import { f as ObjectStore } from "./object-store-VsVGnduX.js";
import { Clock } from "@ds/clock";
import { IncomingMessage, ServerResponse } from "node:http";
interface S3Credentials {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string | undefined;
}
interface S3Options {
    readonly endpoint: string | URL;
    readonly bucket: string;
    readonly credentials: S3Credentials | (() => S3Credentials | Promise<S3Credentials>);
    readonly region?: string | undefined;
    readonly partBytes?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly maxAttempts?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare function connectS3(options: S3Options): Promise<ObjectStore>;
interface S3Account {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly readOnly?: boolean | undefined;
}
interface S3HandlerOptions {
    readonly buckets: Readonly<Record<string, ObjectStore>>;
    readonly credentials: S3Account | readonly S3Account[];
    readonly domains?: readonly string[] | undefined;
    readonly corsOrigins?: readonly string[] | undefined;
    readonly maxObjectBytes?: number | undefined;
    readonly uploadRetentionMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
type S3Handler = (request: IncomingMessage, response: ServerResponse) => void;
declare function s3Handler(options: S3HandlerOptions): S3Handler;
export { type S3Account, type S3Credentials, type S3Handler, type S3HandlerOptions, type S3Options, connectS3, s3Handler };
