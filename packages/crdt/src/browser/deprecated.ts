/** Deprecated names of `@ds/crdt/browser`. */
import type { DocumentSchema } from '../document/api/options.ts';
import type {
  PersistedDocument,
  PersistenceProblem,
  PersistenceStatus,
} from './persisted-document.ts';

/** @deprecated Use {@link PersistedDocument}. */
export type KeptDocument<S extends DocumentSchema> = PersistedDocument<S>;

/** @deprecated Use {@link PersistenceStatus}. */
export type KeptStatus = PersistenceStatus;

/** @deprecated Use {@link PersistenceProblem}. */
export type KeptProblem = PersistenceProblem;
