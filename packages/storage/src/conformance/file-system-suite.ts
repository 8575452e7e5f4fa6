/** The conformance suite for `FileSystem` implementations. */

import type { TestRunner } from '@ds/clock/conformance';
import { type Coverage, checkFunctions, registerRules, unsupported } from '@ds/internal';
import type { FileSystem } from '../file-system.ts';
import { durabilityTests } from './file-system-durability.ts';
import { type FileSystemContext, fileSystemTests } from './file-system-rules.ts';

/** The subject of one test of {@link fileSystemConformance}. */
export interface FileSystemUnderTest {
  /** The implementation to test. */
  readonly fileSystem: FileSystem;
  /** An existing, empty directory. */
  readonly root: string;
  /** Cleans up after the test, including any file system returned by `crash`. */
  close(): void | Promise<void>;
}

/** Fault injection functions. A rule that needs one is tested only if it is passed. */
export interface FileSystemAbilities<Subject> {
  /**
   * Simulates a power loss: unsynced data may be lost, and open files and locks become invalid.
   * Returns a file system over the surviving data.
   */
  crash?(subject: Subject): FileSystem | Promise<FileSystem>;
  /** Makes the next `datasync` of any file fail with a device error. */
  failNextDatasync?(subject: Subject): void;
  /** Leaves less than 1 MiB of free space. */
  fill?(subject: Subject): void | Promise<void>;
  /** Makes another owner take the lock at `path` and die while holding it. */
  lockAndDie?(subject: Subject, path: string): void | Promise<void>;
  /** Another file system over the same medium. */
  secondView?(subject: Subject): FileSystem | Promise<FileSystem>;
}

/**
 * The options of {@link fileSystemConformance}: your test runner's `describe`, `it` and `expect`, a
 * factory, and any abilities.
 */
export interface FileSystemConformance<Subject extends FileSystemUnderTest>
  extends TestRunner,
    FileSystemAbilities<Subject> {
  /** Returns a fresh file system for one test. */
  create(): Subject | Promise<Subject>;
}

/**
 * Registers a test for each rule of {@link FileSystem}. A rule whose ability is missing is not
 * tested, and its title is returned in `uncovered`.
 */
export function fileSystemConformance<Subject extends FileSystemUnderTest>(
  options: FileSystemConformance<Subject>,
): Coverage {
  const { expect, create, crash, failNextDatasync, fill, lockAndDie, secondView } = options ?? {};
  const abilities = { crash, failNextDatasync, fill, lockAndDie, secondView };
  checkFunctions('the suite of a file system', options, 'describe it expect create');

  return registerRules<FileSystemContext>(
    options,
    'a file system',
    [...fileSystemTests, ...durabilityTests],
    abilities,
    async () => {
      const subject = await create();
      const { fileSystem, root } = subject;
      return {
        close: () => subject.close(),
        context: {
          expect,
          fileSystem,
          at: (name) => `${root}/${name}`,
          root,
          crash: async () => (crash ?? unsupported('crash'))(subject),
          failNextDatasync: () => (failNextDatasync ?? unsupported('failNextDatasync'))(subject),
          fill: async () => (fill ?? unsupported('fill'))(subject),
          lockAndDie: async (path) => (lockAndDie ?? unsupported('lockAndDie'))(subject, path),
          secondView: async () => (secondView ?? unsupported('secondView'))(subject),
        },
      };
    },
  );
}
