/** The package's diagnostics channels. */
import { type DiagnosticsChannel, diagnosticsChannel } from '@ds/internal';
import type { JournalError } from './errors.ts';

/** The embedded store has failed to commit, or a PostgreSQL request has failed. */
export const storageFailed: DiagnosticsChannel<{ readonly error: JournalError }> =
  /* @__PURE__ */ diagnosticsChannel('ds:journal:failed');
