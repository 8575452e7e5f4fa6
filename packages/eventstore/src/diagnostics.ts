/** The package's diagnostics channels. */
import { type DiagnosticsChannel, diagnosticsChannel, type Operation } from '@ds/internal';

interface StreamFacts {
  readonly stream: string;
  /** The aggregate's name. */
  readonly category: string;
}

/** One command, from its submission to its outcome. Ends with `{ attempts, events }`. */
export const commands: DiagnosticsChannel<Operation<StreamFacts>> =
  /* @__PURE__ */ diagnosticsChannel('ds:eventstore:command');

/** Another writer has appended to the stream first, so a batch of commands is decided again. */
export const conflicts: DiagnosticsChannel<StreamFacts> =
  /* @__PURE__ */ diagnosticsChannel('ds:eventstore:conflict');

/** An asynchronous projection has failed. */
export const projectionFailed: DiagnosticsChannel<{
  readonly projection: string;
  readonly error: unknown;
}> = /* @__PURE__ */ diagnosticsChannel('ds:eventstore:projection-failed');
