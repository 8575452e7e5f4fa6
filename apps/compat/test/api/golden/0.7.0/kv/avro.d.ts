import { f as Kv } from "./kv-D0PXcHBO.js";
import { t as Codec } from "./views-Cwqttbnl.js";
import { CodedError } from "@ds/internal";
type AvroErrorCode = "AVRO_INVALID_SCHEMA" | "AVRO_INCOMPATIBLE" | "AVRO_UNKNOWN_SCHEMA" | "AVRO_INVALID_VALUE" | "AVRO_MALFORMED" | "AVRO_TOO_LARGE" | "AVRO_INVALID_REGISTRY";
interface AvroErrorOptions extends ErrorOptions {
    readonly incompatibilities?: readonly Incompatibility[] | undefined;
}
declare class AvroError extends CodedError<AvroErrorCode> {
    protected static override readonly codePrefix = "AVRO_";
    override readonly name = "AvroError";
    readonly incompatibilities: readonly Incompatibility[];
    constructor(code: AvroErrorCode, message: string, options?: AvroErrorOptions);
}
type AvroSchema = string | object;
declare function canonicalForm(schema: AvroSchema): string;
declare function fingerprint(schema: AvroSchema): bigint;
type Compatibility = "backward" | "forward" | "full" | "none";
interface Incompatibility {
    readonly path: string;
    readonly message: string;
}
declare function checkCompatibility(schemas: {
    readonly reader: AvroSchema;
    readonly writer: AvroSchema;
}): Incompatibility[];
interface SubjectOptions {
    readonly registry: Kv;
    readonly subject: string;
    readonly prefix?: string | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface SchemaVersion {
    readonly version: number;
    readonly schema: AvroSchema;
    readonly fingerprint: bigint;
    readonly compatibility: Compatibility;
}
declare function listSchemas(options: SubjectOptions): Promise<SchemaVersion[]>;
interface AvroCodecOptions extends SubjectOptions {
    readonly schema: AvroSchema;
    readonly compatibility?: Compatibility | undefined;
    readonly maxBytes?: number | undefined;
    readonly longs?: "auto" | "bigint" | undefined;
    readonly logicalTypes?: boolean | undefined;
}
interface AvroCodec<V = unknown> extends Codec<V>, AsyncDisposable {
    readonly version: number;
    encode(value: V): Uint8Array;
    decode(bytes: Uint8Array): V;
    decodeAsync(bytes: Uint8Array, options?: CallOptions): Promise<V>;
    loadSchemas(values: readonly Uint8Array[], options?: CallOptions): Promise<void>;
    close(): Promise<void>;
}
interface CallOptions {
    readonly signal?: AbortSignal | undefined;
}
declare function openAvroCodec<V = unknown>(options: AvroCodecOptions): Promise<AvroCodec<V>>;
declare function avroKv<V>(kv: Kv, codec: AvroCodec<V>): Kv<V, string>;
export { type AvroCodec, type AvroCodecOptions, AvroError, type AvroErrorCode, type AvroSchema, type Compatibility, type Incompatibility, type SchemaVersion, type SubjectOptions, avroKv, canonicalForm, checkCompatibility, fingerprint, listSchemas, openAvroCodec };
