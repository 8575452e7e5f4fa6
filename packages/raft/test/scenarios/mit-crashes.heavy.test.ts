/** The MIT 6.5840 tests of persistence, unreliable networks and snapshots; see mit.test.ts. */
import { describe, expect } from 'vitest';
import type { Lab, LabOptions } from './lab.ts';
import { expectConvergence, labTest } from './lab-test.ts';

/** Like {@link labTest}, and also checks that all servers converge. */
function convergenceTest(
  name: string,
  options: LabOptions,
  body: (lab: Lab) => Promise<void>,
): void {
  labTest(name, options, async (lab) => {
    await body(lab);
    await expectConvergence(lab);
  });
}

/** Proposes continuously, and records the commands that were acknowledged. */
function busy(lab: Lab): { readonly answered: Set<string>; stop(): void } {
  const answered = new Set<string>();
  let stopped = false;
  let number = 0;
  const next = (): void => {
    if (stopped) return;
    const command = `busy ${(number += 1)}`;
    for (const id of lab.ids) {
      if (!lab.isUp(id)) continue;
      if (lab.server(id).node.core.role !== 'leader') continue;
      lab
        .start(id, command)
        .then(() => answered.add(command))
        .catch(() => {});
      break;
    }
    lab.world.after(10, next);
  };
  next();
  return {
    answered,
    stop: () => {
      stopped = true;
    },
  };
}

describe('persistence', () => {
  convergenceTest('Persist1', {}, async (lab) => {
    await lab.one('11');
    lab.crash(...lab.ids);
    lab.restart(...lab.ids);
    await lab.one('12');
    for (let i = 13; i < 16; i += 1) {
      const leader = await lab.leader();
      lab.crash(leader);
      await lab.one(`${i}`, 2);
      lab.restart(leader);
      await lab.one(`${i}b`, 3);
    }
  });

  convergenceTest('Persist2', { servers: 5 }, async (lab) => {
    for (let i = 0; i < 3; i += 1) {
      await lab.one(`${i}a`);
      const leader = await lab.leader();
      const at = lab.ids.indexOf(leader);
      const after = (by: number): string => lab.ids[(at + by) % 5]!;
      lab.disconnect(after(1), after(2));
      await lab.one(`${i}b`, 3);
      lab.crash(leader, after(3), after(4));
      lab.connect(after(1), after(2));
      lab.restart(after(3));
      await lab.one(`${i}c`, 3);
      lab.restart(leader, after(4));
      lab.connect(...lab.ids);
      await lab.until(() => lab.ids.every((id) => lab.isUp(id)));
    }
  });

  convergenceTest('Persist3', {}, async (lab) => {
    await lab.one('101');
    const leader = await lab.leader();
    const [one, other] = lab.ids.filter((id) => id !== leader);
    lab.disconnect(other!);
    await lab.one('102', 2);
    lab.crash(leader, one!);
    lab.connect(other!);
    lab.restart(leader);
    await lab.one('103', 2);
    lab.restart(one!);
    await lab.one('104', 3);
  });

  convergenceTest('Figure8', { servers: 5 }, async (lab) => {
    await lab.one('begin', 1);
    for (let i = 0; i < 100; i += 1) {
      for (const id of lab.ids) {
        if (!lab.isUp(id) || lab.server(id).node.core.role !== 'leader') continue;
        void lab.start(id, `${i}`);
        await lab.run(lab.random(10) === 0 ? lab.random(50) / 10 : lab.random(13) / 100);
        lab.crash(id);
      }
      const down = lab.ids.filter((id) => lab.world.node(id).state === 'crashed');
      if (down.length >= 3) lab.restart(down[lab.random(down.length)]!);
      else await lab.run(0.5);
    }
  });
});

describe('an unreliable network', () => {
  convergenceTest('UnreliableAgree', { servers: 5, unreliable: true }, async (lab) => {
    for (let i = 0; i < 20; i += 1) {
      const leader = await lab.leader();
      for (let j = 0; j < 4; j += 1) void lab.start(leader, `${i}.${j}`);
      await lab.one(`${i}`, 1);
    }
  });

  convergenceTest('Figure8Unreliable', { servers: 5, unreliable: true }, async (lab) => {
    await lab.one('begin', 1);
    for (let i = 0; i < 200; i += 1) {
      const leader = lab.ids.find((id) => lab.server(id).node.core.role === 'leader');
      if (leader !== undefined) {
        void lab.start(leader, `${i}`);
        if (lab.random(3) === 0) lab.disconnect(leader);
      }
      await lab.run(lab.random(10) === 0 ? lab.random(50) / 10 : lab.random(13) / 100);
      if (lab.random(4) === 0) lab.connect(lab.any());
    }
  });

  async function churn(lab: Lab): Promise<void> {
    const clients = busy(lab);
    for (let i = 0; i < 20; i += 1) {
      if (lab.random(10) < 2) lab.disconnect(lab.any());
      if (lab.random(10) < 5) lab.restart(lab.any());
      if (lab.random(10) < 2) lab.crash(lab.any());
      lab.connect(lab.any());
      await lab.run(7);
    }
    clients.stop();
    lab.setUnreliable(false);
    lab.restart(...lab.ids);
    lab.connect(...lab.ids);
    await lab.until(() => lab.ids.every((id) => lab.isUp(id)));
    await lab.one('judge', 5);
    const history = new Set(lab.history(lab.ids[0]!));
    expect(clients.answered.size).toBeGreaterThan(10);
    for (const command of clients.answered) expect(history.has(command)).toBe(true);
  }

  convergenceTest('ReliableChurn', { servers: 5 }, churn);
  convergenceTest('UnreliableChurn', { servers: 5, unreliable: true }, churn);
});

describe('snapshots', () => {
  const snapshotEvery = 10;

  /** Repeatedly makes one server miss entries that are then compacted. */
  async function install(lab: Lab, how: 'disconnect' | 'crash'): Promise<void> {
    await lab.one('begin');
    for (let i = 0; i < 8; i += 1) {
      const leader = await lab.leader();
      const victim = i % 3 === 1 ? leader : lab.ids.find((id) => id !== leader)!;
      if (how === 'disconnect') lab.disconnect(victim);
      else lab.crash(victim);
      for (let j = 0; j < snapshotEvery * 2; j += 1) await lab.one(`${i}.${j}`, 2);
      if (how === 'disconnect') lab.connect(victim);
      else lab.restart(victim);
      await lab.one(`${i} together`, 3);
    }
    const bases = lab.ids.map((id) => lab.server(id).node.status().firstIndex);
    expect(Math.min(...bases)).toBeGreaterThan(snapshotEvery);
  }

  convergenceTest('SnapshotBasic', { snapshotEvery }, async (lab) => {
    for (let i = 0; i < 50; i += 1) await lab.one(`${i}`);
    for (const id of lab.ids) {
      const { firstIndex, lastIndex } = lab.server(id).node.status();
      expect(lastIndex - firstIndex).toBeLessThan(snapshotEvery * 3);
      expect(lab.history(id).length).toBe(50);
    }
  });

  convergenceTest('SnapshotInstall', { snapshotEvery }, (lab) => install(lab, 'disconnect'));
  convergenceTest('InstallUnreliable', { snapshotEvery, unreliable: true }, (lab) =>
    install(lab, 'disconnect'),
  );
  convergenceTest('InstallCrash', { snapshotEvery }, (lab) => install(lab, 'crash'));
  convergenceTest('InstallUnCrash', { snapshotEvery, unreliable: true }, (lab) =>
    install(lab, 'crash'),
  );

  convergenceTest('SnapshotAllCrash', { snapshotEvery }, async (lab) => {
    await lab.one('begin');
    for (let i = 0; i < 5; i += 1) {
      for (let j = 0; j < snapshotEvery + lab.random(5); j += 1) await lab.one(`${i}.${j}`);
      const before = lab.history(lab.ids[0]!);
      lab.crash(...lab.ids);
      lab.restart(...lab.ids);
      await lab.until(() => lab.ids.every((id) => lab.isUp(id)));
      await lab.one(`${i} again`);
      expect(lab.history(lab.ids[0]!).slice(0, before.length)).toEqual(before);
    }
  });

  convergenceTest('SnapshotInit', { snapshotEvery }, async (lab) => {
    for (let i = 0; i < snapshotEvery + 1; i += 1) await lab.one(`${i}`);
    lab.crash(...lab.ids);
    lab.restart(...lab.ids);
    await lab.until(() => lab.ids.every((id) => lab.isUp(id)));
    // Repeat with a single entry after the snapshot.
    await lab.one('one');
    lab.crash(...lab.ids);
    lab.restart(...lab.ids);
    await lab.until(() => lab.ids.every((id) => lab.isUp(id)));
    await lab.one('two');
    expect(lab.history(lab.ids[0]!).length).toBe(snapshotEvery + 3);
  });
});
