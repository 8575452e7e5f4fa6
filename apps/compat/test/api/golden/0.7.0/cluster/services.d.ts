import { c as ClusterClient, w as WaitOptions } from "./cluster-BInKtWD1.js";
import { Queue, QueueOptions, Topic, TopicOptions } from "@ds/broker";
import { EventStore, EventStoreOptions } from "@ds/eventstore";
import { Sagas, SagasOptions } from "@ds/saga";
import { AsyncLimiter, Decision, RateLimiterOptions } from "@ds/ratelimit";
import { TieredCache, TieredCacheOptions } from "@ds/cache/redis";
type ClusterSagasOptions = Pick<SagasOptions, "leaseMs" | "maxRunning" | "retentionMs">;
type ClusterEventStoreOptions = Partial<Pick<EventStoreOptions, "projections" | "store" | "consumerId" | "cachedStates" | "onProblem">>;
declare function openQueue<Data = unknown>(cluster: ClusterClient, name: string, options?: QueueOptions): Promise<Queue<Data>>;
declare function openTopic<Value = unknown>(cluster: ClusterClient, name: string, options?: TopicOptions): Promise<Topic<Value>>;
declare function openSagas(cluster: ClusterClient, sagas: SagasOptions["sagas"], options?: ClusterSagasOptions): Promise<Sagas<never>>;
declare function openEventStore(cluster: ClusterClient, options?: ClusterEventStoreOptions): Promise<EventStore>;
interface SharedLimiterOptions extends Omit<RateLimiterOptions, "clock">, WaitOptions {
    readonly timeoutMs?: number | undefined;
    readonly whenUnavailable?: "local" | "deny" | "allow" | undefined;
}
interface SharedLimiterStatus {
    readonly problem: string | undefined;
    readonly allowedAlone: number;
}
interface SharedLimiter extends AsyncLimiter {
    decide(key: string, cost?: number): Promise<Decision>;
    peek(key: string, cost?: number): Promise<Decision>;
    refund(key: string, cost?: number): Promise<void>;
    penalize(key: string, cost?: number): Promise<void>;
    block(key: string, durationMs: number): Promise<void>;
    reset(key: string): Promise<void>;
    status(): SharedLimiterStatus;
}
declare function openRateLimiter(cluster: ClusterClient, name: string, options: SharedLimiterOptions): Promise<SharedLimiter>;
interface SharedCacheOptions<V> extends Omit<TieredCacheOptions<V>, "tier" | "clock" | "random">, WaitOptions {
    readonly timeoutMs?: number | undefined;
}
declare function openCache<V = unknown>(cluster: ClusterClient, name: string, options?: SharedCacheOptions<V>): Promise<TieredCache<V>>;
export { type ClusterEventStoreOptions, type ClusterSagasOptions, type SharedCacheOptions, type SharedLimiter, type SharedLimiterOptions, type SharedLimiterStatus, openCache, openEventStore, openQueue, openRateLimiter, openSagas, openTopic };
