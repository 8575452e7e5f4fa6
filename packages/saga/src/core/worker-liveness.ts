/**
 * The programs that share a journal, as its records tell of them: who is alive, and who looks after
 * the sagas of those that are not.
 *
 * Each program says now and then that it is alive. One takes another for dead when it has said so
 * itself `MISSED` times since it last heard of the other, in the order of the journal. So no clocks
 * are compared, and a program that stood still has to catch up before it can judge.
 *
 * Invariant: a program's sagas have one that looks after them, since to inherit them is a record
 * that expects the version at which the former one was last heard of.
 */

/** What is said of a program, in a stream that has its name. */
export type MemberEvent =
  /** Said again now and then, as old records are cleared away. */
  | { readonly type: 'joined'; readonly sagas: readonly string[] }
  | { readonly type: 'alive' }
  /** `isCutOff`: steps were still running. */
  | { readonly type: 'left'; readonly isCutOff?: boolean }
  /** Its sagas are those of another program now. */
  | { readonly type: 'inherited'; readonly by: string }
  /** Somebody else has added to the history of a saga that it works on. */
  | { readonly type: 'told'; readonly id: string }
  /** Nothing is left of it. */
  | { readonly type: '$deleted' };

interface Member {
  readonly name: string;
  version: number;
  /** How often this program had spoken when the other one last did. */
  heardAt: number;
  hasLeft: boolean;
  /** Whether all of its steps had ended when it left. */
  isIdle: boolean;
  heir: string | undefined;
  /** The definitions that it works with. */
  sagas: readonly string[];
}

/** A program speaks three times during a lease, so this is as long as one lease at least. */
const MISSED = 4;
/**
 * When a program has been missed so often, its sagas are also inherited by one that does not know
 * all of their definitions. That one parks them, with a sentence, for somebody to see.
 */
const LONG_MISSED = 4 * MISSED;

export class WorkerLiveness {
  readonly self: string;
  readonly #sagas: ReadonlySet<string>;
  readonly #members = new Map<string, Member>();
  #heartbeats = 0;

  /** @param sagas the definitions that this program works with */
  constructor(self: string, sagas: readonly string[]) {
    this.self = self;
    this.#sagas = new Set(sagas);
  }

  apply(name: string, event: MemberEvent, version: number): void {
    if (event.type === '$deleted') {
      this.#members.delete(name);
      return;
    }
    const heardAt = this.#heartbeats;
    const unheard = { name, version, heardAt, hasLeft: false, isIdle: false };
    const member = this.#members.get(name) ?? { ...unheard, heir: undefined, sagas: [] };
    this.#members.set(name, member);
    member.version = version;
    if (event.type === 'left') {
      member.hasLeft = true;
      member.isIdle = !event.isCutOff;
    } else if (event.type === 'inherited') member.heir = event.by;
    else if (event.type !== 'told') {
      if (name === this.self) this.#heartbeats += 1;
      member.heardAt = this.#heartbeats;
      if (event.type === 'joined') member.sagas = event.sagas;
    }
  }

  /** Whether this program was heard of, and so all that was said before it joined. */
  get hasJoined(): boolean {
    return this.#heartbeats > 0;
  }

  /** Whether another program has taken this one for dead, and has its sagas now. */
  get isDisplaced(): boolean {
    const self = this.#members.get(this.self);
    return this.hasJoined && (self === undefined || self.heir !== undefined);
  }

  /** Those whose sagas this program looks after, itself included. */
  get names(): readonly string[] {
    const inherited = [...this.#members.values()].filter(({ heir }) => heir === this.self);
    return [this.self, ...inherited.map(({ name }) => name)];
  }

  /** Whether this program has let all of its steps end. */
  isIdle(name: string): boolean {
    return this.#members.get(name)?.isIdle === true;
  }

  /** Who looks after the sagas of this program; undefined when nobody does. */
  currentOwnerOf(name: string): string | undefined {
    const owner = this.#members.get(name)?.heir ?? name;
    return this.#isAlive(owner) ? owner : undefined;
  }

  /** Those whose sagas nobody looks after, and this program can. */
  orphans(): readonly { readonly name: string; readonly version: number }[] {
    return [...this.#members.values()].filter(({ name, heardAt, heir, sagas }) => {
      if (this.currentOwnerOf(name) !== undefined) return false;
      const lastHeardAt = Math.max(heardAt, this.#members.get(heir ?? name)?.heardAt ?? 0);
      const isLost = this.#heartbeats - lastHeardAt >= LONG_MISSED;
      return isLost || sagas.every((saga) => this.#sagas.has(saga));
    });
  }

  #isAlive(name: string): boolean {
    if (name === this.self) return true;
    const member = this.#members.get(name);
    if (member === undefined || member.hasLeft || member.heir !== undefined) return false;
    return this.#heartbeats - member.heardAt < MISSED;
  }
}
