interface ByteWriter {
    readonly length: number;
    clear(): void;
    byte(value: number): void;
    integer(value: number): void;
    signed(value: number): void;
    bytes(value: Uint8Array): void;
    view(): Uint8Array;
    take(): Uint8Array;
}
declare const ByteWriter: new (capacity?: number) => ByteWriter;
interface ByteReader {
    readonly remaining: number;
    byte(): number;
    integer(): number;
    atMost(maximum: number, what: string): number;
    signed(): number;
    bytes(count: number): Uint8Array;
    finish(): void;
}
declare const ByteReader: new (bytes: Uint8Array, start?: number) => ByteReader;
export { ByteWriter as n, ByteReader as t };
