/** Locks between real processes: killed owners, races and liveness checks of records. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { StorageError } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Owner } from '../../src/directory-lock/owner.ts';
import { compile } from './compiled.ts';
import { container, hasContainers } from './containers.ts';
import { Contender, type ContenderOptions } from './contender.ts';

const compiled = compile();
afterAll(() => compiled.dispose());

let directory: string;
let children: Contender[] = [];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ds-lock-'));
});
afterEach(async () => {
  await Promise.all(children.map((child) => child.kill()));
  children = [];
  rmSync(directory, { recursive: true, force: true });
});

const path = () => join(directory, 'lock');

function contender(options: Omit<ContenderOptions, 'node'> = {}): Contender {
  const child = new Contender({ node: compiled.node, ...options });
  children.push(child);
  return child;
}

function refusal(file = path()): StorageError {
  try {
    nodeFileSystem().lock(file).release();
  } catch (error) {
    return error as StorageError;
  }
  throw new Error('the lock was free');
}

/** Writes a record for an owner with these fields, without taking the kernel lock. */
function leaveRecord(facts: Partial<Owner> & { version?: number }, generation = 1): string {
  nodeFileSystem().lock(`${path()}-mine`).release();
  const mine = JSON.parse(readFileSync(`${path()}-mine/1/owner`, 'utf8')) as Owner;
  const record = { ...mine, held: 1, file: null, flock: false, ...facts };
  const file = `${path()}/${generation}/owner`;
  mkdirSync(join(file, '..'), { recursive: true });
  writeFileSync(file, `${JSON.stringify(record)}\n`);
  return file;
}

const WITHOUT_PROGRAMS = { PATH: '/nowhere' };

describe('a lock between processes', () => {
  it('names the process that holds it, and goes to another when that one is killed', async () => {
    const owner = contender();
    expect(await owner.tell('attempt', path())).toBe('won');
    const error = refusal();
    expect(error).toBeInstanceOf(StorageError);
    expect(error.code).toBe('STORAGE_LOCKED');
    const { pid, host } = JSON.parse(readFileSync(`${path()}/1/owner`, 'utf8')) as Owner;
    expect(error.message).toMatch(`by process ${pid} on ${host}, since 20`);
    expect(error.message).toContain('stop that process, or open another directory');
    await owner.kill();
    const lock = nodeFileSystem().lock(path());
    expect(refusal().message).toContain(`by this process (${process.pid})`);
    lock.release();
    nodeFileSystem().lock(path()).release();
  });

  it('of a dead owner goes to exactly one of eight that race for it, each time', async () => {
    // Half of them have no `flock` program.
    const contenders = Array.from({ length: 8 }, (_, i) =>
      contender(i % 2 === 0 ? {} : { env: WITHOUT_PROGRAMS }),
    );
    const rounds = 2;
    const victim = contender();
    for (let i = 0; i < rounds; i += 1) await victim.tell('attempt', `${path()}-${i}`);
    await victim.kill();
    for (let round = 0; round < rounds; round += 1) {
      const file = `${path()}-${round}`;
      // First from the dead owner, then twice from the previous winner after its release.
      for (let again = 0; again < 3; again += 1) {
        const answers = await Promise.all(contenders.map((one) => one.tell('attempt', file)));
        expect(answers.filter((answer) => answer === 'won')).toEqual(['won']);
        expect(answers.filter((answer) => answer === 'STORAGE_LOCKED').length).toBe(7);
        await contenders[answers.indexOf('won')]!.tell('release', file);
      }
    }
  });

  it('is mutually exclusive while six processes contend and one of them dies', async () => {
    const contenders = Array.from({ length: 6 }, (_, i) =>
      contender(i % 2 === 0 ? {} : { env: WITHOUT_PROGRAMS }),
    );
    const victim = contender();
    expect(await victim.tell('attempt', path())).toBe('won');
    const answers = contenders.map((one) => one.tell('contend', path(), 5));
    await victim.kill();
    expect(await Promise.all(answers)).toEqual(contenders.map(() => 'done'));
    const left = readdirSync(path()).sort();
    expect(left.length).toBeLessThanOrEqual(3);
    expect(left).toContain('floor');
  });

  it('ends with the worker thread that held it', async () => {
    const program = `
      const { parentPort, workerData } = require('node:worker_threads');
      import(workerData.node).then(({ nodeFileSystem }) => {
        nodeFileSystem().lock(workerData.path);
        parentPort.postMessage('locked');
        setInterval(() => {}, 1000);
      });`;
    const workerData = { node: compiled.node, path: path() };
    for (let life = 0; life < 2; life += 1) {
      const worker = new Worker(program, { eval: true, workerData });
      await new Promise((resolve) => worker.once('message', resolve));
      expect(refusal().code).toBe('STORAGE_LOCKED');
      await worker.terminate();
    }
    nodeFileSystem().lock(path()).release();
  });
});

describe.runIf(hasContainers)('a lock between containers', () => {
  it.each([true, false])(
    'is held while its owner lives, and free when that was killed (own boot ids: %s)',
    async (ownBootId) => {
      const [first, second] = [1, 2].map(() =>
        contender({ within: container({ directory, ownBootId }) }),
      ) as [Contender, Contender];
      expect(await first.tell('attempt', path())).toBe('won');
      expect(await second.tell('attempt', path())).toBe('STORAGE_LOCKED');
      expect(refusal().code).toBe('STORAGE_LOCKED');
      await first.kill();
      expect(await second.tell('attempt', path())).toBe('won');
      expect(refusal().code).toBe('STORAGE_LOCKED');
      await second.kill();
      nodeFileSystem().lock(path()).release();
    },
  );

  it('is respected if either side lacks flock, and the error gives a remedy', async () => {
    for (const ownBootId of [true, false]) {
      for (const [mine, theirs] of [
        [{}, WITHOUT_PROGRAMS],
        [WITHOUT_PROGRAMS, {}],
      ]) {
        const file = `${path()}-${ownBootId}-${mine === WITHOUT_PROGRAMS}`;
        const within = container({ directory, ownBootId });
        // The shell that enters the container needs its programs; Node is found by its path.
        const bare = (env: object): readonly string[] =>
          env === WITHOUT_PROGRAMS ? [...within, '/usr/bin/env', 'PATH=/nowhere'] : within;
        const owner = contender({ within: bare(mine!) });
        const other = contender({ env: theirs! });
        expect(await owner.tell('attempt', file)).toBe('won');
        await owner.kill();
        const reason = await other.tell('why', file);
        expect(reason).toContain('which cannot be seen from here');
        expect(reason).toContain(`remove ${file}/1 and retry`);
        rmSync(`${file}/1`, { recursive: true });
        expect(await other.tell('attempt', file)).toBe('won');
      }
    }
  });

  it('is mutually exclusive across containers while some are killed', async () => {
    const places = [undefined, true, false, true, undefined, false];
    const contenders = places.map((ownBootId) =>
      contender(ownBootId === undefined ? {} : { within: container({ directory, ownBootId }) }),
    );
    for (let round = 0; round < 2; round += 1) {
      const victim = contender({ within: container({ directory }) });
      expect(await victim.tell('attempt', path())).toBe('won');
      const answers = contenders.map((one) => one.tell('contend', path(), 3));
      await victim.kill();
      expect(await Promise.all(answers)).toEqual(contenders.map(() => 'done'));
    }
  });
});

describe('a directory with a held lock', () => {
  it.each([{}, WITHOUT_PROGRAMS])('may be copied, and the copy is free (%o)', async (env) => {
    const original = join(directory, 'original');
    mkdirSync(original);
    const owner = contender({ env });
    expect(await owner.tell('attempt', join(original, 'lock'))).toBe('won');
    const copy = join(directory, 'copy');
    cpSync(original, copy, { recursive: true });
    const other = contender({ env });
    expect(await other.tell('attempt', join(copy, 'lock'))).toBe('won');
    expect(await other.tell('attempt', join(original, 'lock'))).toBe('STORAGE_LOCKED');
  });

  it('may be renamed: the lock goes with it, and so do the paths into it', () => {
    const [before, after] = [join(directory, 'before'), join(directory, 'after')];
    mkdirSync(before);
    const fileSystem = nodeFileSystem();
    const lock = fileSystem.lock(join(before, 'lock'));
    renameSync(before, after);
    mkdirSync(before);
    fileSystem.open(join(before, 'a'), { mode: 'create' }).close();
    fileSystem.rename(join(before, 'a'), join(before, 'b'));
    expect(fileSystem.list(before)).toEqual(['b', 'lock']);
    expect(readdirSync(before)).toEqual([]);
    expect(refusal(join(after, 'lock')).code).toBe('STORAGE_LOCKED');
    lock.release();
    nodeFileSystem().lock(join(after, 'lock')).release();
    expect(fileSystem.list(before)).toEqual([]);
  });
});

describe.runIf(hasContainers)('a locked directory that is replaced by another', () => {
  const enter = 'umount -l /proc; exec "$@"';
  const withoutProc = ['unshare', '--mount', 'sh', '-c', enter, 'sh'];

  it.each([
    ['is still reached by its paths', [], /^in the one it locked$/],
    ['is noticed where the system has no path to it', withoutProc, /was moved or replaced/],
  ])('%s', async (_, within, answer) => {
    const place = join(directory, 'place');
    mkdirSync(place);
    expect(await contender({ within }).tell('move', join(place, 'lock'))).toMatch(answer);
    expect(readdirSync(place)).toEqual([]);
  });
});

describe('the owner in a record', () => {
  it('is dead when its process id means another process now', () => {
    leaveRecord({ pid: process.pid, startTime: '1' });
    nodeFileSystem().lock(path()).release();
  });

  it('is alive when the process id and its start time are right', () => {
    leaveRecord({});
    expect(refusal().code).toBe('STORAGE_LOCKED');
  });

  it('is dead if the host has rebooted since, and otherwise unknown', () => {
    const file = leaveRecord({ bootId: 'another boot' });
    expect(refusal().message).toContain('cannot be seen from here');
    utimesSync(file, 1, 1);
    nodeFileSystem().lock(path()).release();
  });

  it.runIf(process.platform === 'linux')('is unknown in another pid namespace', () => {
    leaveRecord({ pidNamespace: 'pid:[1]', pid: 999_999_999 }, 7);
    const error = refusal();
    expect(error.code).toBe('STORAGE_LOCKED');
    expect(error.message).toContain(`remove ${path()}/7 and retry`);
    rmSync(`${path()}/7`, { recursive: true });
    nodeFileSystem().lock(path()).release();
  });

  it('is respected when a later version wrote it', () => {
    leaveRecord({ version: 2, pid: 999_999_999 });
    expect(refusal().message).toContain('later version');
  });

  it('is unknown if either boot id is missing', () => {
    leaveRecord({ bootId: null });
    expect(refusal().message).toContain('cannot be seen from here');
  });

  it('is dead if a power loss erased the record or the floor', () => {
    writeFileSync(leaveRecord({}, 4), '');
    writeFileSync(`${path()}/floor`, new Uint8Array(13));
    const lock = nodeFileSystem().lock(path());
    expect(existsSync(`${path()}/5/owner`)).toBe(true);
    lock.release();
  });
});

describe('the files of a lock', () => {
  it('are two when idle, and temporary records of dead contenders are removed', () => {
    nodeFileSystem().lock(path()).release();
    const draft = `${path()}/01234567-89ab-cdef-0123-456789abcdef`;
    mkdirSync(draft);
    writeFileSync(`${draft}/owner`, 'half a rec');
    utimesSync(draft, 1, 1);
    writeFileSync(`${path()}/old`, 'not ours');
    for (let i = 0; i < 4; i += 1) nodeFileSystem().lock(path()).release();
    expect(readdirSync(path()).sort()).toEqual(['5', 'floor', 'old', 'room']);
    expect(readFileSync(`${path()}/floor`, 'utf8')).toBe('generation 5\n');
  });

  it('never replace an unrelated file', () => {
    writeFileSync(path(), 'precious');
    writeFileSync(`${path()}.12345`, 'mine');
    expect(refusal().code).toBe('STORAGE_IO');
    expect(readFileSync(path(), 'utf8')).toBe('precious');
    expect(readdirSync(directory)).toEqual(['lock', 'lock.12345']);
  });

  it('may be removed by an operator while held, and releasing is still harmless', () => {
    const lock = nodeFileSystem().lock(path());
    rmSync(`${path()}/1`, { recursive: true });
    const next = nodeFileSystem().lock(path());
    lock.release();
    expect(refusal().code).toBe('STORAGE_LOCKED');
    next.release();
  });
});
