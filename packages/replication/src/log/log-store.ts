/** The parts of a store's public surface that a single leader and a chain take from their log. */
import { checkOptions, signal as signalKind } from '@ds/internal';
import type { BackendSnapshot } from '@ds/kv';
import { type ChangeSource, followChanges } from './change-data-capture.ts';
import type { LostWrite } from './problems.ts';
import type { ReplicaLog } from './replica-log.ts';

interface LogMethods extends ChangeSource {
  lostWrites(options?: { readonly signal?: AbortSignal | undefined }): AsyncGenerator<LostWrite>;
  clearLostWrites(): Promise<void>;
  salvage(): BackendSnapshot;
}

export function logMethods(log: ReplicaLog, closing: AbortSignal): LogMethods {
  const checkOpen = (): void => {
    closing.throwIfAborted();
    if (log.failure) throw log.failure;
  };
  return {
    /** Reads the list a page at a time. */
    async *lostWrites(options = {}) {
      const { signal } = checkOptions('lostWrites', options, { signal: signalKind });
      for (let after: LostWrite | undefined; ;) {
        checkOpen();
        signal?.throwIfAborted();
        const page = log.lostWrites({ after });
        if (page.length === 0) return;
        after = { ...page.at(-1)! };
        yield* page;
      }
    },
    async clearLostWrites() {
      checkOpen();
      await log.clearLostWrites();
    },
    salvage: () => log.snapshot(log.last.position),
    changes: (options) => followChanges(log, options, closing),
  };
}
