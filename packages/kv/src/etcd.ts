export {
  connectEtcdKv,
  type EtcdKv,
  type EtcdKvOptions,
  type EtcdKvStatus,
} from './etcd/connect-etcd-kv.ts';
export type { EtcdTls } from './etcd/gateway.ts';
