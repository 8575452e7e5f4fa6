"""Runs a job file of @ds/streams/batch on Spark.

Each stage of the job becomes an RDD that is piped through `ds-batch pipe`. Spark schedules the
tasks, retries them and shuffles their lines, without parsing the rows. See docs/spark.md.

    spark-submit launch.py job.mjs --input flights=flights.parquet --output totals.jsonl
"""

import argparse
import json
import os
import shlex
import shutil
import subprocess
import sys
import traceback
from pathlib import Path

from pyspark import SparkContext, StorageLevel

END = "end"
TUNING = ("encoding", "export", "partitions", "memory-bytes", "split-bytes")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("job", help="the job file, at the same path on every executor")
    parser.add_argument("--input", action="append", required=True, metavar="NAME=FILE")
    parser.add_argument("--output", required=True, help="a file, or a new folder that ends in /")
    parser.add_argument("--column", action="append", default=[], metavar="NAME:TYPE")
    for name in TUNING:
        parser.add_argument(f"--{name}", dest=name, help="as for `ds-batch run`")
    parser.add_argument("--command", help="starts ds-batch (default: node, and this package's)")
    parser.add_argument("--env", action="append", default=[], metavar="NAME",
                        help="a variable to pass on to the tasks")
    options = parser.parse_args()
    for name in options.env:
        if name not in os.environ:
            parser.error(f"--env {name} is not set")
    if options.output.endswith("/") and options.column:
        parser.error("--column does not apply to a folder, which holds JSON lines")
    return options


def task_input(header, broadcasts):
    """Frames a partition: the header, the right sides of broadcast joins, its lines, the end."""

    def frame(index, items):
        try:
            sides = [broadcast.value for broadcast in broadcasts]
            split = next(items, None) if header["readsSplit"] else None
            counts = [len(lines) for lines in sides]
            yield json.dumps({**header, "task": index, "split": split, "broadcasts": counts})
            for lines in sides:
                yield from lines
            yield from items
            yield END
        except Exception:
            # This runs in the thread that feeds the pipe. If that thread died, the pipe would stay
            # open and the task would hang. Without END, the task fails instead.
            traceback.print_exc()

    return frame


def to_pair(line):
    partition, order, group = line.split("\t", 2)
    return (int(partition), order), group


def build(context, plan, command, env):
    """Returns the RDD of the result. Parents precede their stages in the plan."""
    partitions = plan["job"]["partitions"]
    outputs = []
    for index, stage in enumerate(plan["stages"]):
        if stage["splits"] is not None:
            source = context.parallelize(stage["splits"], max(1, len(stage["splits"])))
        else:
            pairs = context.union([outputs[parent].map(to_pair) for parent in stage["parents"]])
            if stage["isSort"]:
                # Sorting samples its input first, which would run the parent stage again.
                pairs = pairs.persist(StorageLevel.DISK_ONLY).sortByKey(numPartitions=partitions)
            else:
                pairs = pairs.repartitionAndSortWithinPartitions(partitions, lambda key: key[0])
            source = pairs.values()
        broadcasts = [
            context.broadcast([group for _, group in sorted(outputs[right].map(to_pair).collect())])
            for right in stage["broadcasts"]
        ]
        header = {"job": plan["job"], "stage": index, "readsSplit": stage["splits"] is not None}
        framed = source.mapPartitionsWithIndex(task_input(header, broadcasts))
        # Without checkCode, the partial output of a failed task would count as its result.
        outputs.append(framed.pipe(shlex.join(command), env, checkCode=True))
    return outputs[-1]


def publish(result, command):
    """Streams the result through the driver. The writer publishes nothing unless it reads END."""
    result.persist(StorageLevel.DISK_ONLY).count()
    with subprocess.Popen(command, stdin=subprocess.PIPE, encoding="utf-8") as writer:
        for line in result.toLocalIterator():
            writer.stdin.write(line + "\n")
        writer.stdin.write(END + "\n")
    return writer.returncode


def main():
    options = parse_arguments()
    default = [shutil.which("node") or "node", str(Path(__file__).resolve().parents[1] / "dist/bin.js")]
    ds_batch = shlex.split(options.command) if options.command else default
    job = os.path.abspath(options.job)
    is_folder = options.output.endswith("/")
    output = [] if is_folder else [f"--output={options.output}"]
    output += [f"--column={column}" for column in options.column]
    settings = [f"--{name}={vars(options)[name]}" for name in TUNING if vars(options)[name]]
    settings += [f"--input={binding}" for binding in options.input]

    planned = subprocess.run([*ds_batch, "plan", job, *settings, *output], stdout=subprocess.PIPE)
    if planned.returncode != 0:
        return planned.returncode
    env = {name: os.environ[name] for name in ["PATH", *options.env]}
    with SparkContext(appName=f"ds-batch {os.path.basename(job)}") as context:
        result = build(context, json.loads(planned.stdout), [*ds_batch, "pipe", job], env)
        if is_folder:
            result.saveAsTextFile(options.output)
            return 0
        return publish(result, [*ds_batch, "write", job, *output])


if __name__ == "__main__":
    sys.exit(main())
