/** The package's diagnostics channels. */
import { type DiagnosticsChannel, diagnosticsChannel } from '@ds/internal';

/** Publishes `{ self, member, previous }`. */
export const memberChanged: DiagnosticsChannel =
  /* @__PURE__ */ diagnosticsChannel('ds:gossip:change');

/** Publishes `{ self, problem }`. */
export const problemFound: DiagnosticsChannel =
  /* @__PURE__ */ diagnosticsChannel('ds:gossip:problem');
