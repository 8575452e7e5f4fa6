import type { Duplex } from 'node:stream';

/**
 * Copies bytes in both directions, with backpressure, until both have ended. A half-close is passed
 * on, and a reset of one socket destroys the other.
 */
export function tunnel(one: Duplex, other: Duplex): void {
  copy(one, other);
  copy(other, one);
}

function copy(from: Duplex, to: Duplex): void {
  const finish = (): void => {
    // After an orderly close, what has been read must still be delivered.
    if (from.readableEnded && !to.writableFinished) to.end().once('finish', () => to.destroy());
    else to.destroy();
  };
  from.on('error', () => from.destroy());
  if (from.destroyed) finish();
  else from.once('close', finish).pipe(to);
}
