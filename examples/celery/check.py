"""Checks the skill's row about Celery with real workers on a temporary Redis. Exits with 1 if the row is wrong.

A task counts as lost once the broker has no message left for it, so no case waits for a redelivery that never comes.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path

import celery
import redis
from kombu.transport.redis import Channel

HERE = Path(__file__).resolve().parent
RECOMMENDED = "acks_late reject_on_worker_lost autoretry_for"

# The task's settings, what happens to its first run, and whether another run does the work.
CASES = [
    ("", "killed worker", "lost"),
    ("acks_late", "exception", "lost"),
    ("acks_late", "killed child", "lost"),
    ("acks_late", "killed worker", "done"),
    ("acks_late", "paused worker", "done"),
    (RECOMMENDED, "exception", "done"),
    (RECOMMENDED, "killed child", "done"),
    (RECOMMENDED, "killed worker", "done"),
    # Each of the three settings is needed.
    ("acks_late reject_on_worker_lost", "exception", "lost"),
    ("acks_late autoretry_for", "killed child", "lost"),
    ("reject_on_worker_lost autoretry_for", "killed child", "lost"),
    # The skill names these two limits.
    (RECOMMENDED, "killed child with a lock", "lost"),
    (RECOMMENDED + " time_limit", "time limit", "lost"),
]

WORKER_SIGNALS = {"killed worker": signal.SIGKILL, "paused worker": signal.SIGSTOP}
# Only a second worker gets this timeout. On the first, it could requeue a task before Celery notices the killed child.
SHORT_VISIBILITY = {"visibility_timeout": 1, "unacked_restore_interval": 0.2, "unacked_restore_throttle": 1}
LIMIT_SECONDS = 60


def wait_until(condition, description):
    deadline = time.monotonic() + LIMIT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {LIMIT_SECONDS} s for {description}")
        time.sleep(0.05)


@contextmanager
def process_group(command, **options):
    """Runs a command until the block ends, and then kills it with its children."""
    with subprocess.Popen(command, start_new_session=True, stdin=subprocess.DEVNULL, **options) as process:
        try:
            yield process
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


@contextmanager
def temporary_redis():
    """Yields the port of a server that has a database for each case."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--databases", str(len(CASES))]
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        server = stack.enter_context(process_group(command, cwd=folder, stdout=subprocess.DEVNULL))

        def is_up():
            with suppress(redis.ConnectionError):
                return redis.Redis("127.0.0.1", port).info()["process_id"] == server.pid

        wait_until(is_up, "redis-server to start")
        yield port


class Case(ExitStack):
    """The database and the workers of one case."""

    def __init__(self, url, settings, log):
        super().__init__()
        self.url, self.settings, self.log = url, settings, log
        self.store = self.enter_context(redis.Redis.from_url(url))
        self.app = self.enter_context(celery.Celery(broker=url, set_as_current=False))

    def worker(self, transport_options):
        command = [sys.executable, "-m", "celery", "--app=tasks", "worker", "--pool=prefork", "--concurrency=1"]
        command += ["--without-mingle", "--without-gossip", "--without-heartbeat", "--loglevel=info"]
        variables = {"BROKER": self.url, "SETTINGS": self.settings, "TRANSPORT_OPTIONS": json.dumps(transport_options)}
        return process_group(command, cwd=HERE, env={**os.environ, **variables}, stdout=self.log, stderr=self.log)

    def starts(self):
        return int(self.store.get("starts") or 0)

    def is_broker_empty(self):
        return not self.store.exists("celery", "unacked")

    def settle(self):
        """Waits until nothing is left to deliver.

        A message that a worker has just popped is in neither key. It would start before a later one, so send one.
        """
        while True:
            starts = self.starts()
            wait_until(self.is_broker_empty, "the broker to be empty")
            self.app.send_task("mark")
            wait_until(lambda: self.store.delete("mark"), "the worker to take another task")
            wait_until(self.is_broker_empty, "the broker to be empty")
            if self.starts() == starts:
                return

    def halt(self, worker, signal_number):
        """Kills or pauses a worker, and waits for the end of its last BRPOP, which could take another message."""
        os.killpg(worker.pid, signal_number)
        os.waitid(os.P_PID, worker.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT)
        # After this round trip, Redis has read all that the worker sent.
        database = str(self.store.client_info()["db"])

        def is_polling():
            return any(client["db"] == database and "b" in client["flags"] for client in self.store.client_list())

        wait_until(lambda: not is_polling(), "the worker's BRPOP to end")

    def run(self, failure):
        first = self.enter_context(self.worker({}))
        self.app.send_task("work", [failure])
        wait_until(self.starts, "the task to start")
        if failure in WORKER_SIGNALS:
            if "acks_late" not in self.settings:
                # The parent process acknowledges while its child starts the task. Let it finish that.
                wait_until(self.is_broker_empty, "the early acknowledgement")
            self.halt(first, WORKER_SIGNALS[failure])
            self.enter_context(self.worker(SHORT_VISIBILITY))
        self.settle()
        return "done" if self.store.exists("done") else "lost"


def check_case(port, database):
    """Returns whether the case ends as expected, and its report."""
    settings, failure, expected = CASES[database]
    with tempfile.TemporaryFile("a+") as log:
        with Case(f"redis://127.0.0.1:{port}/{database}", settings, log) as case:
            try:
                outcome = case.run(failure)
            except TimeoutError as error:
                outcome = str(error)
            report = f"{failure}, with {settings or 'the defaults'}: {outcome} (starts: {case.starts()})"
        if outcome == expected:
            return True, f"ok      {report}"
        log.seek(0)
        return False, f"FAILED  {report}, but the skill says {expected}\n{log.read()}"


def check_row(page):
    """Returns whether the page names the settings that were tested and Celery's own defaults, and its report."""
    lines = (HERE / "../../skills/locklab" / page).read_text(encoding="utf-8").splitlines()
    row = next(line for line in lines if line.startswith("| [Celery]"))
    facts = [
        *(f"`{setting}`" for setting in [*RECOMMENDED.split(), "time_limit"]),
        f'`redeliver_after = "{celery.Task.default_retry_delay / 60:g}m"`',
        f"`deliveries = {celery.Task.max_retries + 1}`",
        f'`visibility_timeout = "{Channel.visibility_timeout / 3600:g}h"`',
        f"| {celery.__version__} |",
    ]
    if missing := [fact for fact in facts if fact not in row]:
        return False, f"FAILED  the row in {page} lacks {', '.join(missing)}"
    return True, f"ok      the row in {page}"


def main():
    # A variable such as CELERY_BROKER_URL would send the tasks to the user's own broker.
    for name in [name for name in os.environ if name.startswith("CELERY")]:
        del os.environ[name]
    # Leave through the `with` blocks, which end the processes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with temporary_redis() as port, ThreadPoolExecutor(4) as threads:
        results = list(threads.map(partial(check_case, port), range(len(CASES))))
    results += map(check_row, ["SKILL.md", "SKILL.zh.md"])
    print(*(report for _, report in results), sep="\n")
    return 0 if all(is_ok for is_ok, _ in results) else 1


sys.exit(main())
