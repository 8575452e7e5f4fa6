/**
 * Decides which members may vote. Paxos assumes that an acceptor never forgets, but operators
 * erase, restore and swap disks (Chandra, Griesemer and Redstone, "Paxos Made Live", 2007, section
 * 5.1). Members therefore exchange a `hello`, and compare their disks with what the others
 * remember:
 *
 * - A new installation (a group with its data) is created only by a member with `bootstrap: true`, and
 *   only if all members have empty disks. Its id lists those disks, so an empty disk that is not listed
 *   knows that it replaces a lost one.
 * - Each member counts its progress, and its peers store the count. A disk that starts with a lower
 *   count than a peer has stored was restored from a copy.
 * - Members of different installations exchange nothing but the hello.
 *
 * Invariant: a member that is known to have lost state is "stale", and does not vote until the
 * protocol has recovered that state from the others.
 */
import {
  among,
  checked,
  flag,
  list,
  natural,
  optional,
  positive,
  record,
  text,
  tuple,
} from '@ds/internal/calls';
import type { KvProblem } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { Disk } from './disk.ts';
import {
  encodeIdentity,
  IDENTITY_KEY,
  type IdentityRecord,
  sameMembers,
  type Watermark,
} from './identity-record.ts';

export interface Hello extends Pick<IdentityRecord, 'members' | 'disk' | 'installation'> {
  readonly protocol: 1;
  /** Random for each run of the sender's process. */
  readonly boot: number;
  /** The receiver's `boot` as the sender knows it. If it is right, the hello is recent. */
  readonly echo: number;
  readonly isIntact: boolean;
  readonly isFull: boolean;
  readonly progress: number;
  /** What the sender remembers of the receiver. */
  readonly watermark: Watermark;
}

const HELLO = record({
  protocol: among(1),
  members: list(text),
  disk: text,
  installation: optional(text),
  boot: positive,
  echo: natural,
  isIntact: flag,
  isFull: flag,
  progress: natural,
  watermark: tuple(natural, natural),
});

export function decodeHello(plain: unknown): Hello {
  return checked('Paxos hello', plain, HELLO);
}

const REPLACE = 'set its directory aside, and restart it on an empty one';
const RECOVER =
  'start all members, and it recovers if a majority is intact; otherwise see forceNewInstallation';

interface IdentityOptions {
  readonly self: NodeId;
  readonly boot: number;
  /** The option `bootstrap`. */
  readonly mayFound: boolean;
  readonly record: IdentityRecord;
  readonly disk: Disk;
  send(to: NodeId, hello: Hello): void;
  onChange(): void;
}

export class Identity {
  readonly #options: IdentityOptions;
  readonly #record: IdentityRecord;
  readonly #others: readonly NodeId[];
  /** The latest `boot` of each peer, for the echo. */
  readonly #boots = new Map<NodeId, number>();
  /** How often each peer has connected or restarted. */
  readonly #connections = new Map<NodeId, number>();
  /** The latest recent hello of each connected peer. */
  readonly #hellos = new Map<NodeId, Hello>();
  /**
   * The progress count on the disk at this start. If a peer remembers a higher count from an
   * earlier run of this member, the disk was restored from a copy.
   */
  #progressAtBoot: number;
  #durableProgress = 0;
  #hasVoted = true;
  #isOutnumbered = false;

  constructor(options: IdentityOptions) {
    this.#options = options;
    this.#record = options.record;
    this.#others = options.record.members.filter((id) => id !== options.self);
    this.#progressAtBoot = options.record.progress;
  }

  get installation(): string | null {
    return this.#record.installation;
  }

  get standing(): IdentityRecord['standing'] {
    return this.#record.standing;
  }

  isVoter(): boolean {
    return this.installation !== null && this.standing === 'intact' && !this.#isOutnumbered;
  }

  isMajority(count: number): boolean {
    return 2 * count > this.#record.members.length;
  }

  /** The `boot` of `id`, if it is this member or a connected one of the same installation. */
  bootOf(id: NodeId): number | undefined {
    if (id === this.#options.self) return this.#options.boot;
    const hello = this.#hellos.get(id);
    return hello && this.#isOurs(hello) ? hello.boot : undefined;
  }

  /** A number that changes whenever a peer of this installation connects. Undefined without one. */
  connectionOf(peer: NodeId): number | undefined {
    return this.bootOf(peer) === undefined ? undefined : this.#connections.get(peer);
  }

  /** The connected members that vote, including this one. */
  voters(): { id: NodeId; isFull: boolean }[] {
    const { self, disk } = this.#options;
    const voters = this.isVoter() ? [{ id: self, isFull: disk.space.isFull }] : [];
    for (const [id, hello] of this.#hellos) {
      if (this.#isOurs(hello) && hello.isIntact) voters.push({ id, isFull: hello.isFull });
    }
    return voters;
  }

  /**
   * The members from which this stale member must recover its state, or undefined while one is
   * unreachable. It needs all of them and not just a majority, because any member may still rely on
   * a promise that this one has forgotten. Only members that have lost their own state are left
   * out, since they have forgotten their proposals too.
   */
  recoverySources(): NodeId[] | undefined {
    if (this.standing !== 'stale' || this.absent().length > 0) return undefined;
    const sources = this.voters().map(({ id }) => id);
    return this.isMajority(sources.length) ? sources : undefined;
  }

  absent(): NodeId[] {
    return this.#others.filter((id) => !this.#hellos.has(id));
  }

  setStanding(standing: IdentityRecord['standing']): void {
    this.#record.standing = standing;
    void this.#save();
    this.#options.onChange();
  }

  /** Notes a promise or vote, which the next `tick` counts as progress. */
  noteVote(): void {
    this.#hasVoted = true;
  }

  /** Resolves with false if the record could not be stored. */
  start(): Promise<boolean> {
    this.#review();
    return this.#saveProgress();
  }

  tick(): void {
    if (this.#hasVoted) void this.#saveProgress();
    else this.greet();
  }

  greet(receivers: readonly NodeId[] = this.#others): void {
    // Peers must not learn the id of a disk, or a count, that a crash could still undo.
    if (this.#durableProgress === 0) return;
    const { members, disk, installation, standing, watermarks } = this.#record;
    for (const to of receivers.filter((id) => this.#others.includes(id))) {
      this.#options.send(to, {
        protocol: 1,
        members,
        disk,
        installation,
        boot: this.#options.boot,
        echo: this.#boots.get(to) ?? 0,
        isIntact: standing === 'intact',
        isFull: this.#options.disk.space.isFull,
        progress: this.#durableProgress,
        watermark: watermarks[members.indexOf(to)]!,
      });
    }
  }

  receive(from: NodeId, hello: Hello): void {
    if (!this.#others.includes(from)) return;
    const isNewBoot = this.#boots.get(from) !== hello.boot;
    const isRecent = hello.echo === this.#options.boot;
    this.#boots.set(from, hello.boot);
    if (isNewBoot) this.#connections.set(from, (this.#connections.get(from) ?? 0) + 1);
    if (isRecent) this.#hellos.set(from, hello);
    else if (isNewBoot) this.#hellos.delete(from);
    this.#review();
    // Check for a restore even if this hello does not echo our boot id yet. Once the peer has our
    // echo, it overwrites the count that it remembered with that of this run.
    if (this.#isOurs(hello)) this.#detectRestore(hello.watermark);
    if (isNewBoot || !isRecent) this.greet([from]);
    this.#options.onChange();
  }

  disconnect(peer: NodeId): void {
    this.#boots.delete(peer);
    if (this.#hellos.delete(peer)) this.#options.onChange();
  }

  problems(): KvProblem[] {
    const problems: KvProblem[] = [];
    const { installation, standing, members } = this.#record;
    if (this.#isOutnumbered) {
      const message = `this member holds installation ${installation}, but a majority holds another`;
      problems.push({ kind: 'foreign-disk', message, remedy: REPLACE });
    } else if (standing === 'diverged') {
      const message = "this member has applied writes that are missing from the leader's history";
      problems.push({ kind: 'lost-writes', message, remedy: REPLACE });
    } else if (
      standing === 'stale' ||
      (installation === null && this.#installations().length > 0)
    ) {
      const message = 'the disk of this member was erased or restored, so it does not vote';
      problems.push({ kind: 'stale-data', message, remedy: RECOVER });
    }
    for (const [node, hello] of this.#hellos) {
      if (!sameMembers(hello.members, members)) {
        const message = `${node} has the members [${hello.members}], not [${members}]`;
        problems.push({ kind: 'foreign-peer', node, message, remedy: 'align the options' });
      } else if (installation === null || (this.#isOurs(hello) && hello.isIntact)) {
        // Nothing is known against this peer.
      } else if (hello.installation !== null && hello.installation !== installation) {
        const message = `${node} holds installation ${hello.installation}, not ${installation}`;
        const remedy = `find the member with the wrong disk, ${REPLACE}`;
        problems.push({ kind: 'foreign-peer', node, message, remedy });
      } else if (!hello.isIntact || !isFounder(hello.disk, installation)) {
        const message = `${node} has lost state, and does not vote`;
        problems.push({ kind: 'stale-data', node, message, remedy: RECOVER });
      }
    }
    return problems;
  }

  #review(): void {
    if (this.installation === null) this.#join();
    const prevailing = this.#prevailingInstallation();
    if (prevailing !== undefined) this.#isOutnumbered = prevailing !== this.installation;
    for (const [peer, hello] of this.#hellos) {
      if (!this.#isOurs(hello)) continue;
      this.#detectRestore(hello.watermark);
      this.#raiseWatermark(peer, hello);
    }
  }

  #join(): void {
    const record = this.#record;
    const disks = record.members.map((id) => {
      if (id === this.#options.self) return record.disk;
      const hello = this.#hellos.get(id);
      const isEmpty = hello?.installation === null && sameMembers(hello.members, record.members);
      return isEmpty ? hello.disk : undefined;
    });
    // Empty disks on all members may also mean that all were lost, which only the operator knows.
    const isFounding = this.#options.mayFound && !disks.includes(undefined);
    const founded = isFounding
      ? disks.join('-')
      : this.#installations().find((id) => isFounder(record.disk, id));
    record.installation = founded ?? this.#prevailingInstallation() ?? null;
    if (record.installation !== null) this.setStanding(founded ? 'intact' : 'stale');
  }

  #detectRestore([boot, progress]: Watermark): void {
    if (boot === this.#options.boot || progress <= this.#progressAtBoot) return;
    this.#progressAtBoot = progress;
    this.#record.progress = Math.max(this.#record.progress, progress);
    if (this.standing !== 'diverged') this.setStanding('stale');
  }

  /**
   * Stores a peer's progress count. A stale peer's count is ignored, so that the higher count which
   * proved its restore stays stored, even if that peer crashes before it has recovered.
   */
  #raiseWatermark(peer: NodeId, { boot, progress, isIntact }: Hello): void {
    const { members, watermarks } = this.#record;
    const position = members.indexOf(peer);
    if (!isIntact || progress <= watermarks[position]![1]) return;
    watermarks[position] = [boot, progress];
    void this.#store();
  }

  #isOurs({ installation, members }: Hello): boolean {
    const isSame = installation !== null && installation === this.installation;
    return isSame && sameMembers(members, this.#record.members);
  }

  #installations(): string[] {
    return [...this.#hellos.values()].flatMap(({ installation, members }) =>
      installation !== null && sameMembers(members, this.#record.members) ? [installation] : [],
    );
  }

  /** The installation that a majority of the members holds. */
  #prevailingInstallation(): string | undefined {
    const all = [...this.#installations(), ...(this.installation ? [this.installation] : [])];
    return all.find((id) => this.isMajority(all.filter((other) => other === id).length));
  }

  #saveProgress(): Promise<boolean> {
    this.#hasVoted = false;
    this.#record.progress += 1;
    return this.#save();
  }

  /** Stores the record, and then tells the peers. */
  async #save(): Promise<boolean> {
    const { progress } = this.#record;
    const isDurable = await this.#store();
    if (isDurable) this.#durableProgress = Math.max(this.#durableProgress, progress);
    this.greet();
    return isDurable;
  }

  #store(): Promise<boolean> {
    this.#options.disk.set(IDENTITY_KEY, encodeIdentity(this.#record));
    return this.#options.disk.sync(true);
  }
}

function isFounder(disk: string, installation: string): boolean {
  return installation.split('-').includes(disk);
}
