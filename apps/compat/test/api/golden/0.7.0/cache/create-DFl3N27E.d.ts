type PolicyName = "adaptive" | "lru" | "fifo" | "lfu" | "arc" | "sieve" | "s3-fifo" | "random";
export { PolicyName as t };
