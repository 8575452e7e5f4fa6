/** Runs a member with its HTTP interface until a signal, and then hands over its leaderships. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { escapeControls } from '@ds/internal/terminal';
import { Certificates } from '@ds/transport-ws/internal';
import { openCluster } from '../../api/open-cluster.ts';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import type { AuditEntry } from '../../member/access/audit-log.ts';
import { withCommands } from '../../member/health/alert-messages.ts';
import { createAdminHandler } from '../admin/http-handler.ts';
import { auditLine } from './access-commands.ts';
import { CommandError, invalid } from './exit-codes.ts';
import type { Settings } from './settings.ts';

/** With the time that `close` may take, this fits the 30 s that Kubernetes grants by default. */
const HAND_OVER_MS = 15_000;
const CHECK_MS = 1_000;

type Log = (level: 'info' | 'warn', message: string) => void;

export async function serve(settings: Settings, isJson: boolean, stop: AbortSignal): Promise<void> {
  const log: Log = (level, message) => {
    const time = new Date().toISOString();
    const text = `${time} ${level} ${escapeControls(message)}`;
    console.log(isJson ? JSON.stringify({ time, level, message }) : text);
  };
  let opened: MemberHandle | undefined;
  const onProblem = (problem: string): void =>
    log('warn', opened ? withCommands(problem, opened.status().raft) : problem);
  const onAudit = (entry: AuditEntry): void => log('info', `audit: ${auditLine(entry)}`);
  // A closed terminal or a log rotation must not stop a member.
  const onHangUp = (): void => log('info', 'ignoring SIGHUP; settings are read only at the start');
  process.on('SIGHUP', onHangUp);
  // The port first, so that a conflict is found before the directory is created.
  let answer: RequestListener = (_request, response) => response.writeHead(503).end('starting\n');
  const server = await listen(settings, (...exchange) => answer(...exchange), onProblem);
  let failure: string | undefined;
  try {
    await using cluster = await openCluster({ ...settings.member, onProblem, onAudit });
    opened = cluster;
    const { adminTokens } = settings;
    using handler = createAdminHandler(
      cluster,
      adminTokens.length > 0 ? { token: adminTokens } : {},
    );
    answer = handler;
    log(
      'info',
      `member '${cluster.self}' of '${settings.member.name}' is running; status at ${urlOf(server, settings)}`,
    );
    if (adminTokens.length === 0)
      log('warn', 'administration is off, because adminToken is not set');

    await untilStopped(cluster, stop);
    failure = cluster.status().raft.failure;
    log(failure ? 'warn' : 'info', `stopping: ${failure ?? `received ${stop.reason.cause}`}`);
    if (failure !== undefined) throw stopped(failure);
    handler.close();
    log('info', 'handing over');
    await cluster.stores.handOver({ signal: AbortSignal.timeout(HAND_OVER_MS) }).catch((error) => {
      log('warn', `the handover is incomplete, so the others will fail over: ${error.message}`);
    });
  } catch (error) {
    // Closing a member that has failed may fail too, which must not hide the cause.
    throw failure === undefined ? error : stopped(failure, error);
  } finally {
    process.off('SIGHUP', onHangUp);
    server.close();
    server.closeAllConnections();
  }
  log('info', 'stopped');
}

async function listen(
  { member: { tls }, http: { host, port } }: Settings,
  answer: RequestListener,
  onProblem: (problem: string) => void,
): Promise<Server> {
  const certificates = tls && new Certificates({ tls, readFile: readFileSync, onProblem });
  const server = certificates ? rotatingServer(certificates, answer) : createServer(answer);
  await once(server.listen(port, host), 'listening').catch((cause: Error) => {
    throw invalid(
      `cannot listen for HTTP: ${cause.message}; free the port, or set http, or listen behind NAT`,
      cause,
    );
  });
  return server.on('error', (error) => onProblem(`HTTP: ${error.message}`));
}

/** Uses a replaced certificate from the next connection on. */
function rotatingServer(certificates: Certificates, answer: RequestListener): Server {
  let current = certificates.pem;
  const server = createTlsServer(current, answer);
  return server.prependListener('connection', () => {
    const { pem } = certificates;
    if (pem.cert !== current.cert || pem.key !== current.key) server.setSecureContext(pem);
    current = pem;
  });
}

function urlOf(server: Server, { member }: Settings): string {
  const { address, family, port } = server.address() as AddressInfo;
  const host = family === 'IPv6' ? `[${address}]` : address;
  return `${member.tls ? 'https' : 'http'}://${host}:${port}`;
}

function stopped(failure: string, cause?: unknown): CommandError {
  return new CommandError('RAFT_FAILED', `the member has stopped: ${failure}`, { cause });
}

/** Also resolves if the member fails, so that the process exits and its supervisor sees it. */
function untilStopped(cluster: MemberHandle, stop: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (cluster.status().raft.failure === undefined && !stop.aborted) return;
      clearInterval(timer);
      resolve();
    };
    const timer = setInterval(check, CHECK_MS);
    stop.addEventListener('abort', check);
  });
}
