// Child processes of the root commands: {@link capture} keeps their output, {@link handOver} gives
// them the terminal.
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { spawnable } from './npm.mjs';

const FORCE_AFTER_MS = 1_000;
const PARENT_CHECK_MS = 250;
const IS_WINDOWS = process.platform === 'win32';

/** The environment for tools, without the variables that the surrounding `npm run` has added. */
export function toolEnvironment(extra = {}) {
  const own =
    /^(npm_(lifecycle|package|command|execpath|node_execpath|config_(local_prefix|loglevel))|INIT_CWD)/;
  const entries = Object.entries(process.env).filter(([name]) => !own.test(name));
  return { ...Object.fromEntries(entries), ...extra };
}

/**
 * Runs a tool to completion and captures its output, with both streams interleaved.
 * @param {string} command
 * @param {string[]} args
 * @param {{ cwd?: string, env?: Record<string, string>, timeoutMs?: number,
 *   onText?: (text: string) => void, mayPrompt?: boolean }} [options] with `mayPrompt`, the tool
 *   gets our standard input and output, and only its standard error is captured
 * @returns {Promise<{ code: number, output: string, stdout: string }>}
 */
export function capture(command, args, { cwd, env, timeoutMs, onText, mayPrompt } = {}) {
  return new Promise((resolve) => {
    const child = spawn(...spawnable(command, args), {
      cwd,
      env: toolEnvironment({
        NO_COLOR: '1',
        FORCE_COLOR: '0',
        ...env,
      }),
      stdio: mayPrompt ? ['inherit', 'inherit', 'pipe'] : ['ignore', 'pipe', 'pipe'],
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
    });
    let output = '';
    let stdout = '';
    const keep = (/** @type {string} */ text) => {
      output += text;
      onText?.(text);
    };
    child.stdout?.setEncoding('utf8').on('data', (text) => {
      stdout += text;
      keep(text);
    });
    child.stderr.setEncoding('utf8').on('data', keep);
    child.on('error', (error) => resolve({ code: 1, output: `${output}${error}\n`, stdout }));
    child.on('close', (code, signal) => {
      const late = signal === 'SIGKILL' && timeoutMs !== undefined;
      if (late) output += `still running after ${timeoutMs / 1_000} s\n`;
      else if (signal !== null) output += `ended by ${signal}\n`;
      resolve({ code: code ?? 1, output, stdout });
    });
  });
}

/**
 * Hands the terminal to a program until it ends; resolves to its exit code.
 *
 * The program leads a process group of its own: a Ctrl-C reaches it once, through us, and not a
 * second time from the terminal or from npm. Another Ctrl-C, a second later or more, ends it by
 * force. When it has ended, everything that is left in its group is killed. After a signal this
 * process ends, too, because the user does not want the next steps any more.
 *
 * Windows has no signals: `kill` terminates a process without its cleanup. There the program shares
 * our console, which delivers Ctrl-C and the closing of the window to it directly.
 * @param {string} command
 * @param {string[]} args
 * @param {{ cwd?: string, env?: Record<string, string> }} [options]
 * @returns {Promise<number>}
 */
export function handOver(command, args, { cwd, env } = {}) {
  return new Promise((resolve) => {
    const options = { cwd, env: toolEnvironment(env), detached: !IS_WINDOWS };
    const stdio = /** @type {const} */ (['ignore', 'inherit', 'inherit']);
    const child = spawn(...spawnable(command, args), { ...options, stdio: [...stdio] });
    const sweep = () => (IS_WINDOWS ? child.kill() : endGroup(child.pid));
    let firstSignalMs = 0;
    const forward = (/** @type {NodeJS.Signals} */ signal) => {
      if (firstSignalMs === 0) {
        firstSignalMs = Date.now();
        if (!IS_WINDOWS) child.kill(signal);
      } else if (Date.now() - firstSignalMs >= FORCE_AFTER_MS) sweep();
    };
    const orphaned = onceOrphaned(() => forward('SIGTERM'));
    const signals = /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']);
    for (const signal of signals) process.on(signal, forward);
    process.on('exit', sweep);
    const end = (/** @type {number} */ code) => {
      for (const signal of signals) process.off(signal, forward);
      process.off('exit', sweep);
      clearInterval(orphaned);
      sweep();
      if (firstSignalMs > 0) process.exit(code);
      resolve(code);
    };
    child.on('error', (error) => {
      console.error(String(error));
      end(1);
    });
    child.on('close', (code, signal) => end(code ?? 128 + constants.signals[signal ?? 'SIGKILL']));
  });
}

/**
 * A signal to `npm run` terminates npm and its shell without reaching this process, so poll for the
 * loss of the parent.
 * @param {() => void} act
 */
function onceOrphaned(act) {
  const parent = process.ppid;
  const watch = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(watch);
    act();
  }, PARENT_CHECK_MS);
  return watch.unref();
}

/** @param {number | undefined} leader */
function endGroup(leader) {
  try {
    if (leader !== undefined) process.kill(-leader, 'SIGKILL');
  } catch (error) {
    // The group is empty already.
    if (error.code !== 'ESRCH') throw error;
  }
}
