/** Runs the journal conformance suite on members, across crashes, and on clients. */
import { systemClock } from '@ds/clock';
import { journalConformance } from '@ds/journal/conformance';
import { SimDisk, seededRandom } from '@ds/sim';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { RemoteClient } from '../../src/api/client/remote-client.ts';
import { openMember } from '../../src/api/embedded/open-member.ts';
import type { ClusterHandle, ClusterJournal, MemberHandle } from '../../src/index.ts';

const NAMES = ['a', 'b', 'c'];

interface Machine {
  readonly disk: SimDisk;
  readonly transport: Transport;
  readonly clientTransport: Transport;
  readonly member: MemberHandle;
}

class Subject {
  readonly #network = new MemoryNetwork();
  readonly #clientNetwork = new MemoryNetwork();
  readonly #machines = new Map<string, Machine>();
  /** The member whose journal is under test. */
  #name = 'a';

  async open(): Promise<this> {
    const disks = NAMES.map((_, seed) => new SimDisk({ random: seededRandom(seed) }));
    await Promise.all(NAMES.map((name, i) => this.#start(name, disks[i]!)));
    return this;
  }

  async #start(self: string, disk: SimDisk): Promise<void> {
    const transport = this.#network.join(self);
    const clientTransport = this.#clientNetwork.join(self);
    const member = await openMember({
      bootstrap: true,
      name: 'tested',
      self,
      members: NAMES,
      directory: 'data',
      clock: systemClock,
      transport,
      clientTransport,
      fileSystem: disk.fileSystem(),
      onProblem: () => {},
      // An election takes most of the time of a test.
      raft: { electionTimeoutMs: 150, heartbeatIntervalMs: 30 },
      closeNetwork: async () => {
        await Promise.all([transport.close(), clientTransport.close()]);
      },
    });
    this.#machines.set(self, { disk, transport, clientTransport, member });
  }

  get journal(): ClusterJournal {
    return this.#machines.get(this.#name)!.member.journal;
  }

  connect(): ClusterHandle {
    const transport = this.#clientNetwork.join('client');
    return new RemoteClient({ servers: NAMES, transport, clock: systemClock, onProblem: () => {} });
  }

  /** Switches to the next member, which has the same journal. */
  async reopen(): Promise<ClusterJournal> {
    await this.journal.close();
    this.#name = NAMES[(NAMES.indexOf(this.#name) + 1) % NAMES.length]!;
    return this.journal;
  }

  async crash(): Promise<ClusterJournal> {
    const { disk, transport, clientTransport } = this.#machines.get(this.#name)!;
    disk.crash();
    await Promise.all([transport.close(), clientTransport.close()]);
    await this.#start(this.#name, disk);
    return this.journal;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#machines.values()].map(({ member }) => member.close()));
  }
}

const { uncovered } = journalConformance<Subject, never>({
  describe,
  it,
  expect,
  create: () => new Subject().open(),
  reopen: (subject) => subject.reopen(),
  crash: (subject) => subject.crash(),
  steps: 200,
});

/** The journal of a client whose first member crashes. */
class ClientSubject {
  readonly #members = new Subject();
  #client: ClusterHandle | undefined;

  async open(): Promise<this> {
    await this.#members.open();
    this.#client = this.#members.connect();
    return this;
  }

  get journal(): ClusterJournal {
    return this.#client!.journal;
  }

  async reopen(): Promise<ClusterJournal> {
    await this.#client!.close();
    this.#client = this.#members.connect();
    return this.journal;
  }

  async crash(): Promise<ClusterJournal> {
    await this.#members.crash();
    return this.journal;
  }

  async close(): Promise<void> {
    await this.#client!.close();
    await this.#members.close();
  }
}

describe('of a client', () => {
  journalConformance<ClientSubject, never>({
    describe,
    it,
    expect,
    create: () => new ClientSubject().open(),
    reopen: (subject) => subject.reopen(),
    crash: (subject) => subject.crash(),
    steps: 200,
  });
});

it('runs every rule except those that need user data or a slow `with`', () => {
  expect(uncovered.map((title) => title.split(':')[0])).toEqual([
    'rule 6',
    'rule 6',
    'rule 6',
    'rule 3',
    'rule 9',
  ]);
});
