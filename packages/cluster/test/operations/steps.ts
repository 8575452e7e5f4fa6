/**
 * What an operator does, and does wrong. Each step begins on a healthy site, and follows
 * docs/operations.md until the site can become healthy again.
 */
import { drawInteger, drawOne } from '@ds/sim';
import { backupStores, restoreStores } from '../../src/admin.ts';
import type { StoreChanges, StoreInfo } from '../../src/index.ts';
import { whyNotReady } from '../../src/operator/admin/health.ts';
import { forceNewClusterOn } from '../../src/operator/backup/force-new-cluster.ts';
import { restoreClusterFrom } from '../../src/operator/backup/restore-cluster.ts';
import { checkDefinition, hasLeader } from '../../src/stores/definition.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { collect, contentsOf } from '../backup/contents.ts';
import { Operator } from '../stores/operator.ts';
import type { Site } from './site.ts';

export type Step = (site: Site, info: StoreInfo) => Promise<void>;

const STORE = { store: 's' };
const MAX_MEMBERS = 5;
/** For asynchronous replication to finish, and for a lone node to stop holding back its calls. */
const SETTLE_MS = 1_500;
const RESHARDINGS: readonly StoreChanges[] = [
  { shards: 3, splitAt: null },
  { shards: 1, splitAt: null },
  { splitAt: ['acct/c', 'user/3'] },
  { indexes: { email: { fields: 'email', unique: true } } },
  { shards: 2, splitAt: null, indexes: { city: { fields: 'city' }, email: null } },
];

const alter: Step = async (site, { definition }) => {
  const { random, operator } = site;
  const canReshard = definition.topology === 'raft' || definition.topology === 'single';
  const canResize = definition.topology !== 'single' && (!canReshard || random() < 0.4);
  const most = definition.topology === 'multi-leader' ? 'all' : site.members.length;
  const replicas = drawOne<number | 'all'>(random, [2, 3, site.members.length, most]);
  const changes = {
    ...(canReshard && drawOne(random, RESHARDINGS)),
    ...(canResize && { replicas }),
  };
  const given = { ...STORE, changes };
  if (random() < 0.75) return void (await site.command('alter', given));
  const member = await site.cluster.member(operator.id);
  void Promise.allSettled([member.stores.alter('s', changes)]);
  await site.world.runFor(drawInteger(random, 10, 800));
  await site.command('cancel-alteration', STORE);
};

const grow: Step = async (site) => {
  if (site.members.length >= MAX_MEMBERS) return;
  const member = site.unusedName();
  site.cluster.start(member);
  site.members.push(member);
  await site.command('add-member', { member });
};

/** The old member is up or, if the others have its data, lost. */
export const replace: Step = async (site, info) => {
  if (site.members.length >= MAX_MEMBERS) return;
  await grow(site, info);
  await site.awaitHealth();
  const member = drawOne(site.random, site.membersBut(site.operator.id));
  const given = { member, wait: true };
  if (site.random() < 0.5 && (await mayLoseDisk(site))) {
    site.note(`${member} is lost`);
    site.world.crash(member, { disk: 'lost' });
    site.workload.start();
    await removeLost(site, member, true);
  } else if ((await site.command('remove-member', given)) !== 'done') {
    await site.insist('add-member', { member });
    return;
  }
  site.members = site.membersBut(member);
  // A removed member that starts again, with or without its disk, must stay out.
  site.world.restart(member);
  await site.world.runFor(1_000);
  const { nodes } = (await site.cluster.member(site.operator.id)).members();
  if (nodes.includes(member)) fail(site, 'a removed member does not rejoin');
  site.world.crash(member, { disk: 'lost' });
};

const drain: Step = async (site, info) => {
  if (site.members.length === 3 && site.random() < 0.7) await grow(site, info);
  const member = drawOne(site.random, site.members);
  if ((await site.command('drain', { member })) === 'done') {
    const { shards } = await site.info();
    if (shards.some(({ members }) => members.includes(member))) fail(site, 'a drain empties');
  }
  await site.command('undrain', { member });
};

const promote: Step = async (site, { definition, shards }) => {
  if (!hasLeader(checkDefinition(definition))) return void (await site.command('repair', STORE));
  const member = drawOne(site.random, shards[0]!.members);
  await site.command('promote', { ...STORE, member, shard: 0 });
};

const rebuild: Step = async (site, { shards }) => {
  if (!(await mayLoseDisk(site))) return;
  const given = { ...STORE, member: drawOne(site.random, shards[0]!.members) };
  if ((await site.besideFault(() => site.attempt('rebuild', given))) === 'done') return;
  await site.awaitHealth();
  const holders = (await site.info()).shards[0]!.members;
  await site.insist('rebuild', { ...STORE, member: drawOne(site.random, holders) });
};

const backUp: Step = async (site) => {
  let isDone = false;
  const transfers = Promise.all([0, 1].map(() => site.workload.transferUntil(() => isDone)));
  const stop = (): void => {
    isDone = true;
  };
  // Transfers without a pause are costly, so they end early beside a long outage.
  site.world.after(300, stop);
  await site.world.runFor(drawInteger(site.random, 5, 30));
  await site
    .besideFault(() => checkBackup(site, false))
    .catch(async (error) => {
      if (!/^(KV|TXN|SHARD)_(UNAVAILABLE|CLOSED)$/.test(error.code)) throw error;
      await site.awaitHealth();
      await checkBackup(site, false);
    });
  stop();
  await site.cluster.run(transfers);
};

const addMisspeltMember: Step = async (site) => {
  if ((await site.attempt('add-member', { member: 'typo' })) === 'done') fail(site, 'a typo fails');
};

/** A member returns on an empty volume, or on an old copy of its own. */
const loseVolume: Step = async (site) => {
  const { world, random } = site;
  const member = drawOne(random, site.membersBut(site.operator.id));
  const { disk } = world.node(member);
  const copy = random() < 0.4 ? disk.copy() : undefined;
  if (copy) await world.runFor(1_000);
  if (!(await mayLoseDisk(site))) return;
  site.note(`${member} returns on ${copy ? 'an old copy' : 'an empty volume'}`);
  if (copy) {
    disk.mount(copy);
    world.restart(member);
    await world.runFor(1_000);
  }
  world.crash(member, { disk: 'lost' });
  world.restart(member);
  site.workload.start();
  await world.runFor(drawInteger(random, 100, 1_500));
  await removeLost(site, member, false);
  await site.insist('add-member', { member });
};

/** A member starts on the directory of a single node, which has a store of the same name. */
const mountWrongDisk: Step = async (site) => {
  const { cluster, world } = site;
  const member = drawOne(site.random, site.membersBut(site.operator.id));
  const own = world.node(member).factory;
  const directory = `staging-${site.history.length}`;
  const restart = (members: readonly string[]) => {
    world.crash(member, { disk: 'process' });
    world.restart(member, cluster.opener({ directory, members }));
    return cluster.member(member);
  };
  site.note(`${member} starts on the disk of a single node`);
  await cluster.run((await restart([member])).store('s', { topology: 'raft' }));
  const foreign = await restart(site.members);
  const { clock } = (await storeHostOf(foreign)).parts;
  let isAcknowledged = false;
  const writing = foreign.store('s').then(async (store) => {
    await store.put('foreign', '');
    isAcknowledged = true;
  });
  void Promise.allSettled([writing]);
  await world.runFor(4_000);
  const isReady = (await cluster.run(whyNotReady(foreign, clock))) === undefined;
  if (isReady || isAcknowledged) fail(site, 'a member on a foreign disk does not serve');
  world.crash(member, { disk: 'process' });
  world.restart(member, own);
};

/** One disk is full until a command has ended. */
const fillDisk: Step = async (site, { definition }) => {
  const member = drawOne(site.random, site.members);
  const { disk } = site.world.node(member);
  site.note(`the disk of ${member} is full`);
  site.moveOperator(member);
  disk.configure({ capacityBytes: disk.status().bytes });
  await site.world.runFor(drawInteger(site.random, 200, 2_000));
  const canReshard = definition.topology === 'raft' || definition.topology === 'single';
  if (canReshard) await site.attempt('alter', { ...STORE, changes: RESHARDINGS[0]! });
  else await site.attempt('repair', STORE);
  site.note(`${member} has room`);
  disk.configure({ capacityBytes: 2 ** 30 });
};

/** A deploy: each member closes, and starts again as soon as the one before it is ready. */
export const restartAll: Step = async (site) => {
  const { cluster, world, random } = site;
  for (const id of site.members) {
    site.note(`${id} restarts`);
    const member = await cluster.member(id);
    await cluster.run(member.close());
    await world.stop(id);
    await world.runFor(drawOne(random, [0, 1_500]));
    world.restart(id, cluster.opener({ members: site.members }));
    await cluster.run((await cluster.member(id)).get('any'));
    if (random() < 0.5) await site.dailyLimit.advance(id);
  }
};

/** All members but one are lost, and the operator follows the disaster guide. */
export const loseMajority: Step = async (site) => {
  const { cluster, world, random } = site;
  await quiesce(site);
  // Only now, because a rebalancing may have moved replicas meanwhile.
  const { shards } = await site.info();
  const holders = site.members.filter((id) => shards.every(({ members }) => members.includes(id)));
  if (holders.length === 0) return;
  const self = drawOne(random, holders);
  const lost = site.membersBut(self);
  if (random() < 0.5) {
    site.note(`${self} misses the last records`);
    world.partition([[self], lost]);
    await site.readers.advance(lost[0]!);
  }
  site.note(`only ${self} survives`);
  site.dailyLimit.excuseLoss();
  for (const id of lost) world.crash(id, { disk: 'lost' });
  world.heal();
  site.members = [self];
  site.moveOperator();
  if (random() < 0.5) {
    world.crash(self, { disk: 'process' });
    world.restart(self);
  }
  await world.runFor(2_500);
  if ((await site.attempt('drain', { member: lost[0]! })) === 'done') fail(site, 'a drain fails');
  if (!(await site.operator.problems()).join().includes('force-new-cluster')) {
    fail(site, 'status names the remedy for a lost majority');
  }
  await checkBackup(site, true);

  const reusesNames = random() < 0.5;
  // As many as before, because a leaderless store gives up no replica without a successor.
  const fresh = lost.map((id) => (reusesNames ? id : `${id}2`));
  const members = [self, ...fresh];
  site.note(`force-new-cluster, with ${members}`);
  world.crash(self, { disk: 'process' });
  world.restart(self, async (environment) => {
    const survivor = { name: 'simulated', directory: 'data', self };
    await forceNewClusterOn(environment.fileSystem, survivor, environment);
    return cluster.opener({ members })(environment);
  });
  for (const id of fresh) {
    if (reusesNames) world.restart(id, cluster.opener({ members }));
    else cluster.start(id, { members });
  }
  site.members = members;
  const survivor = await cluster.member(self);
  await cluster.until(() => survivor.status().raft.configuration.voters.length === members.length);
  await world.runFor(3_000);
  await new Operator(cluster, self).followRemedies();
};

/** All members are lost some time after a backup. The operator may restore it a second time. */
export const restore: Step = async (site) => {
  const { cluster, world, random, readers, members } = site;
  await quiesce(site);
  const backup = await cluster.run(collect(backupStores(await cluster.member(site.operator.id))));

  for (let left = drawInteger(random, 1, 2); left > 0; left -= 1) {
    await readers.advance(site.operator.id);
    const self = drawOne(random, members);
    site.note(`all are lost, and ${self} restores a backup`);
    site.dailyLimit.excuseLoss();
    for (const id of members) world.crash(id, { disk: 'lost' });
    const open = cluster.opener({ members, bootstrap: false });
    for (const id of site.membersBut(self)) world.restart(id, open);
    world.restart(self, async (environment) => {
      const options = { file: 'backup', name: 'simulated', directory: 'data', self, members };
      await restoreClusterFrom(() => backup, environment.fileSystem, options, environment);
      return open(environment);
    });
    await cluster.run(restoreStores(await cluster.member(self), { read: () => backup }));
  }

  const client = await cluster.connect(`x${site.history.length}`, members);
  site.workload.moveTo(await cluster.run(client.store('s', undefined, { encoding: 'json' })));
};

export const STEPS: readonly Step[] = [
  alter,
  alter,
  alter,
  grow,
  replace,
  replace,
  drain,
  promote,
  rebuild,
  backUp,
  backUp,
  addMisspeltMember,
  loseVolume,
  loseVolume,
  mountWrongDisk,
  fillDisk,
];

async function checkBackup(site: Site, allowStale: boolean): Promise<void> {
  const { cluster, workload, operator } = site;
  const count = workload.acknowledged.length;
  site.note(`${operator.id} takes a backup`);
  const chunks = backupStores(await cluster.member(operator.id), { allowStale });
  const { s = {} } = await contentsOf(await cluster.run(collect(chunks)));
  site.counts.backups += 1;
  workload.check('the backup', new Map(Object.entries(s)), count);
}

/** A synchronous store elects no leader beside a lost replica, until it is forced to. */
async function removeLost(site: Site, member: string, mayWait: boolean): Promise<void> {
  const isSynchronous = (await site.info()).definition.mode === 'synchronous';
  const ending = await site.insist('remove-member', { member, wait: mayWait && !isSynchronous });
  if (ending !== 'done') fail(site, 'a lost member is removed');
  if (isSynchronous) await site.operator.followRemedies();
}

/** Whether every shard has three replicas. If so, each has every write once this resolves. */
async function mayLoseDisk(site: Site): Promise<boolean> {
  const { definition, shards } = await site.info();
  if (shards.some(({ members }) => members.length < 3)) return false;
  if (definition.topology === 'multi-leader') await quiesce(site);
  return true;
}

async function quiesce(site: Site): Promise<void> {
  await site.cluster.run(site.workload.stop());
  await site.insist('repair', STORE);
  await site.world.runFor(SETTLE_MS);
}

function fail({ world }: Site, property: string): never {
  throw world.violated(property, 'see the history');
}
