/**
 * Runs a program beside its sidecar.
 *
 * Invariant: the outbound proxy works for as long as the program runs. It listens before the
 * program starts, and closes only after the program has exited, however long its shutdown takes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { openSidecar, prepare } from '../assembly/open-sidecar.ts';
import { readChecked } from '../settings/settings.ts';
import { checkSidecarSettings } from '../settings/sidecar-settings.ts';
import { type Flags, importOptions } from './command-flags.ts';
import { SettingsFile } from './reload-settings.ts';

const IS_WINDOWS = process.platform === 'win32';
/** Without a shell, Windows starts only `.exe` and `.com` files. */
const BATCH_ADVICE = '; a batch file, such as npm, needs `cmd /c` before its name';

/** Resolves with the program's exit code, or with what a shell would report. */
export async function runSidecar(command: readonly string[], flags: Flags): Promise<number> {
  const file = new SettingsFile(flags.settings);
  const read = () => readChecked(flags.settings, checkSidecarSettings);
  const settings = read();
  if (flags.check) {
    prepare(settings);
    console.log(`${flags.settings} is valid`);
    return 0;
  }
  // Standard output belongs to the program.
  const log = (text: string): void => console.error(`sidecar: ${text}`);
  const more = await importOptions(flags.options);
  const sidecar = await openSidecar({ settings, onProblem: log, ...more });
  file.follow(async () => sidecar.reload(read()), log);

  let child: ChildProcess | undefined;
  let isStopping = false;
  const stop = (signal: NodeJS.Signals): void => {
    // The program finishes its inbound requests first, unless the signal is repeated.
    if (isStopping) child?.kill(signal);
    else void sidecar.drainInbound(flags.notice).then(() => child?.kill(signal));
    isStopping = true;
  };
  process.on('SIGTERM', stop);
  // A terminal sends Ctrl-C to the program itself, and a second one would cut its cleanup short.
  // On Windows, SIGINT has no other source.
  process.on('SIGINT', isatty(0) || IS_WINDOWS ? () => void sidecar.drainInbound(0) : stop);
  if (!IS_WINDOWS) {
    for (const signal of ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const) {
      process.on(signal, () => child?.kill(signal));
    }
  }

  const [program, ...args] = command;
  const env = { ...process.env, DS_SIDECAR_URL: sidecar.url };
  const code = await new Promise<number>((resolve) => {
    const onError = (error: NodeJS.ErrnoException): void => {
      if (child?.pid !== undefined) log(`cannot signal ${program}: ${error.message}`);
      else {
        log(`cannot run ${program}: ${error.message}${IS_WINDOWS ? BATCH_ADVICE : ''}`);
        resolve(error.code === 'ENOENT' ? 127 : 126);
      }
    };
    try {
      child = spawn(program!, args, { stdio: 'inherit', env }).on('error', onError);
      child.once('exit', (status, signal) => resolve(status ?? 128 + constants.signals[signal!]));
    } catch (error) {
      // Node throws some causes instead of emitting them, such as ENOTDIR, or EINVAL for `npm.cmd`.
      onError(error as NodeJS.ErrnoException);
    }
  });
  file.close();
  await sidecar.close();
  return code;
}
