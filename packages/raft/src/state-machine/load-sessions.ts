/** Reads back the session records that write-set.ts stores. Their layout is in kv-state-machine.ts. */
import { InFlightMap } from '@ds/internal';
import type { Bounds, Reader } from '@ds/storage';
import { readU64 } from '../big-endian.ts';
import { RaftError } from '../errors.ts';
import type { Answer, Session } from './sessions.ts';
import { SPACE } from './store-keys.ts';

const SESSION_KEY_BYTES = 9;
const SESSION_BYTES = 16;
const ANSWER_KEY_BYTES = 17;
/** It holds a member's lineage (lineage.ts), and belongs to no client. */
const RESERVED_SESSION = 0;

/** @throws {RaftError} `RAFT_CORRUPT` for a malformed record. */
export function loadSessions(store: Reader): Map<number, Session> {
  const sessions = new Map<number, Session>();
  for (const { key, value } of store.range(boundsOf(SPACE.session))) {
    if (key.length !== SESSION_KEY_BYTES || value.length !== SESSION_BYTES) {
      throw corruptSessionError(key);
    }
    const session: Session = {
      lastUsed: readU64(value, 0),
      acknowledged: readU64(value, 8),
      answers: new InFlightMap(),
      answerBytes: 0,
    };
    const id = readU64(key, 1);
    if (id > RESERVED_SESSION) sessions.set(id, session);
  }

  const loadAnswers = (space: number, decode: (value: Uint8Array) => Answer): void => {
    for (const { key, value } of store.range(boundsOf(space))) {
      if (key.length !== ANSWER_KEY_BYTES) throw corruptSessionError(key);
      const id = readU64(key, 1);
      if (id === RESERVED_SESSION) continue;
      const session = sessions.get(id);
      if (session === undefined) throw corruptSessionError(key);
      session.answers.set(readU64(key, SESSION_KEY_BYTES), decode(value));
    }
  };
  loadAnswers(SPACE.answer, (value) => value);
  loadAnswers(SPACE.refusal, (refusal) => (refusal.length === 0 ? 'refused' : { refusal }));
  return sessions;
}

function boundsOf(space: number): Bounds {
  return { gte: Uint8Array.of(space), lt: Uint8Array.of(space + 1) };
}

function corruptSessionError(key: Uint8Array): RaftError {
  return new RaftError('RAFT_CORRUPT', `the store holds a corrupt session record: key ${key}`);
}
