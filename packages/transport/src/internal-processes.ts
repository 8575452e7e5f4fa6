/** The part of `@ds/transport/internal` that only programs of several processes load. */

export {
  openPrimaryTransport,
  openWorkerTransport,
  PRIMARY,
  type PrimaryTransport,
} from './local/primary-service.ts';
