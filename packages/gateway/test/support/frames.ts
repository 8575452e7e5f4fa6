/** HTTP/2 frames (RFC 9113, section 6), for the clients that no library lets a test be. */
function frame(type: number, flags: number, stream: number, payload = Buffer.alloc(0)): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head.set([type, flags], 3);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

export const PREFACE: Buffer = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  frame(4, 0, 0),
]);
export const SETTINGS_ACK: Buffer = frame(4, 1, 0);

/** Begins a POST. The fields are HPACK literals without indexing (RFC 7541, 6.2.2). */
export function headersFrame(stream: number, path: string, isComplete = true): Buffer {
  const fields = {
    ':method': 'POST',
    ':scheme': 'https',
    ':authority': 'localhost',
    ':path': path,
  };
  const literal = (text: string): number[] => [text.length, ...Buffer.from(text)];
  const block = Object.entries(fields).flatMap((field) => [0, ...field.flatMap(literal)]);
  return frame(1, isComplete ? 4 : 0, stream, Buffer.from(block));
}

/** One MiB of a body. */
export function dataFrames(stream: number): Buffer {
  return Buffer.concat(Array(64).fill(frame(0, 0, stream, Buffer.alloc(2 ** 14))));
}
