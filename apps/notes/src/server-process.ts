/** Supervises one server's process, and starts it again a few seconds after it has ended. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { FromServer, ServerSettings, ToServer, Verdict } from './server-messages.ts';

const RESTART_MS = 5_000;

export interface ServerProcessOptions {
  /** The built room-server.ts. */
  readonly program: string;
  readonly settings: ServerSettings;
  readonly access: (room: string) => Verdict;
  readonly onFailure: (error: unknown) => void;
}

export class ServerProcess {
  /** Where the server listens. Undefined while it is down. */
  port: number | undefined;
  readonly #options: ServerProcessOptions;
  #child: ChildProcess | undefined;
  #restart: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: ServerProcessOptions) {
    this.#options = options;
  }

  /** Resolves when the server is listening, or has been closed. */
  start(): Promise<void> {
    const { program, settings, access, onFailure } = this.#options;
    const env = { ...process.env, NOTES_SERVER: JSON.stringify(settings) };
    const child = fork(program, { env, execArgv: [] });
    this.#child = child;
    return new Promise((resolve, reject) => {
      child.on('error', reject).on('message', (message: FromServer) => {
        if (message.type === 'failure') onFailure(new Error(message.text));
        else if (message.type === 'access')
          this.#tell({ type: 'access', access: access(message.room) });
        else {
          this.port = message.port;
          resolve();
        }
      });
      child.once('exit', (code, signal) => {
        const wasListening = this.port !== undefined;
        this.#child = undefined;
        this.port = undefined;
        if (this.#isClosed) return resolve();
        this.#restart = setTimeout(() => void this.start().catch(onFailure), RESTART_MS);
        if (signal === 'SIGKILL') return resolve();
        const error = new Error(`${settings.self} ended with ${code ?? signal}`);
        if (wasListening) onFailure(error);
        else reject(error);
      });
    });
  }

  /** Ends the process as `kill -9` does, without a chance to save anything. */
  kill(): void {
    if (this.port === undefined) return;
    this.port = undefined;
    this.#child?.kill('SIGKILL');
  }

  /** Lets the server finish its writes. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#restart);
    if (this.#child === undefined) return;
    const exited = once(this.#child, 'exit');
    if (this.port === undefined) this.#child.kill('SIGKILL');
    else this.#tell({ type: 'stop' });
    await exited;
  }

  #tell(message: ToServer): void {
    // Sending fails only if the process has died, which its `exit` event reports.
    this.#child?.send(message, () => {});
  }
}
