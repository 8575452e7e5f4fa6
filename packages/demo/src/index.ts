export { retryWhileBusySync } from '@ds/internal/busy-files';
export { findChromium } from './chromium.ts';
export { DemoError } from './demo-error.ts';
export { freePorts } from './free-ports.ts';
export { type NatsServer, startNatsServer } from './nats-server.ts';
export { type PageOptions, PageServer, type Send } from './page-server.ts';
export {
  type Demo,
  type DemoOptions,
  type OptionKind,
  runDemo,
  type Terminal,
} from './run-demo.ts';
