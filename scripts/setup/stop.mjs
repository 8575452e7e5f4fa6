// An expected failure of a root command. It is printed as a message, without a stack trace.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SCRATCH } from './workspace.mjs';

export class Stop extends Error {}

const DISK_FULL = {
  sign: /ENOSPC|no space left on device/i,
  sentence: 'The disk is full: free some space and run the command again.',
};
const NO_NPM = {
  sign: /^Error: spawn np[mx] ENOENT$/m,
  sentence: 'npm is not on the PATH: install it, it comes with Node.',
};
const LOCKFILE_DIFFERS = {
  sign: /ERR_PNPM_OUTDATED_LOCKFILE|ERR_PNPM_LOCKFILE/,
  sentence:
    'pnpm-lock.yaml does not match a package.json: run `npx pnpm@12 install`, commit the result.',
};
const NOT_ALLOWED = {
  sign: /EACCES|EPERM|EROFS/,
  sentence: 'A file could not be written: check who owns this folder and the package cache.',
};
const NO_REGISTRY = {
  sign: new RegExp(
    [
      ...['ENOTFOUND', 'ECONNREFUSED', 'ECONNRESET', 'EAI_AGAIN', 'ETIMEDOUT', 'ENETUNREACH'],
      ...['EHOSTUNREACH', 'ERR_SOCKET_TIMEOUT', 'ERR_PNPM_META_FETCH_FAIL', 'ERR_PNPM_FETCH'],
      ...['FETCH_ERROR', 'UND_ERR', 'CERT_'],
    ].join('|'),
  ),
  sentence:
    'The package registry cannot be reached: check the network and `npm config get registry`.',
};

/** The most certain cause first: a full disk also breaks downloads. */
export const INSTALL_CAUSES = [DISK_FULL, NO_NPM, LOCKFILE_DIFFERS, NOT_ALLOWED, NO_REGISTRY];
/** Only these, because compilers print source code, which may contain the signs of any other. */
export const BUILD_CAUSES = [DISK_FULL, NO_NPM];

/**
 * Classifies a failed step from its output, and saves the output to a log file.
 * @param {string} step the activity, as in "installing the dependencies"
 * @param {string} output the tools' output
 * @param {string} logName
 * @param {{ sign: RegExp, sentence: string }[]} causes the known causes
 */
export function explain(step, output, logName, causes) {
  const cause = causes.find(({ sign }) => sign.test(output));
  const sentence = cause?.sentence ?? `Something went wrong while ${step}.`;
  const logFile = keepLog(output, logName);
  return new Stop(logFile ? `${sentence} Full log: ${logFile}` : sentence);
}

/** Undefined if the log cannot be written, for example because the disk is full. */
function keepLog(output, logName) {
  const logFile = join(SCRATCH, logName);
  try {
    mkdirSync(SCRATCH, { recursive: true });
    writeFileSync(logFile, output);
    return logFile;
  } catch {
    return undefined;
  }
}
