"""A real Kubernetes control plane on loopback. Needs etcd, the Kubernetes binaries and openssl.

Nodes are plain objects: create them with `status.allocatable`. By default no node lifecycle controller runs, so nodes
stay as written and a cordon adds no taint. Pods need no service account. Without the fake kubelet, a bound pod stays
Pending and a deleted one stays Terminating.
"""

import json
import os
import secrets
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path

import urllib3

HOST = "127.0.0.1"
TIMEOUT_SECONDS = 180
CONTROLLERS = (
    "deployment,replicaset,replicationcontroller,statefulset,daemonset,job,disruption,resourcequota,garbagecollector,"
    "namespace,serviceaccount,podgc,persistentvolume-binder,pvc-protection,pv-protection"
)
DISABLED_ADMISSION = "ServiceAccount,TaintNodesByCondition,MutatingAdmissionWebhook,ValidatingAdmissionWebhook"


class ApiError(Exception):
    def __init__(self, status, text):
        super().__init__(f"{status}: {text}")
        self.status = status


class ControlPlane(ExitStack):
    """A context manager that stops whatever its `start_*` methods started. Logs are in `directory`.

    It listens on `port` and the next two, or else on free ports.
    """

    def __init__(self, binaries: Path, directory: Path, port: int = 0):
        super().__init__()
        binaries = binaries.resolve()  # the processes start in `directory`
        self.binaries, self.directory = binaries, directory
        self.processes = {}
        # No proxy, kubeconfig of the developer's or in-cluster configuration is inherited.
        self.env = {
            "PATH": f"{binaries}{os.pathsep}{os.environ['PATH']}",
            "HOME": str(directory),
            "GOGC": os.environ.get("GOGC", ""),
        }
        with ExitStack() as stack:
            listeners = [stack.enter_context(socket.create_server((HOST, port and port + n))) for n in range(3)]
            self.port, *self.etcd_ports = (listener.getsockname()[1] for listener in listeners)
        self.url = f"https://{HOST}:{self.port}"
        self.token = secrets.token_hex(16)
        self.kubeconfig = self.write_kubeconfig("admin", self.token)
        self.env["KUBECONFIG"] = str(self.kubeconfig)
        self.http = self.enter_context(
            urllib3.HTTPSConnectionPool(
                HOST, self.port, ca_certs=str(directory / "tls.crt"), timeout=60, maxsize=8, retries=False
            )
        )

    def start_api_server(self, *flags, disabled_admission=DISABLED_ADMISSION):
        self.shell(
            f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=local -addext subjectAltName=IP:{HOST} "
            "-keyout tls.key -out tls.crt && openssl genrsa -out accounts.key 2048"
        )
        (self.directory / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n")
        client, peer = (f"http://{HOST}:{port}" for port in self.etcd_ports)
        self._spawn(
            "etcd",
            "--data-dir=etcd",
            "--unsafe-no-fsync",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
        )
        self._spawn(
            "kube-apiserver",
            f"--bind-address={HOST}",
            f"--secure-port={self.port}",
            f"--advertise-address={HOST}",
            "--tls-cert-file=tls.crt",
            "--tls-private-key-file=tls.key",
            "--endpoint-reconciler-type=none",
            f"--etcd-servers={client}",
            "--token-auth-file=tokens.csv",
            "--authorization-mode=RBAC",
            "--allow-privileged",
            "--service-account-key-file=accounts.key",
            "--service-account-signing-key-file=accounts.key",
            f"--service-account-issuer={self.url}",
            "--service-cluster-ip-range=10.96.0.0/16",
            f"--disable-admission-plugins={disabled_admission}",
            *flags,
        )
        self.wait_until(lambda: self.request("GET", "/readyz") and self.request("GET", "/api/v1/namespaces/default"))

    def restart_api_server(self):
        self._spawn("kube-apiserver", *self.processes["kube-apiserver"].args[1:])
        self.wait_until(lambda: self.request("GET", "/readyz"))

    def start_scheduler(self, config=None, verbosity=0, rate_limited=False, flags=()):
        """`config`: fields of a KubeSchedulerConfiguration. Verbosity 10 logs every score."""
        limits = {} if rate_limited else {"qps": 5000, "burst": 5000}
        config = {
            "apiVersion": "kubescheduler.config.k8s.io/v1",
            "kind": "KubeSchedulerConfiguration",
            **(config or {}),
            "clientConnection": {"kubeconfig": str(self.kubeconfig), **limits},
            "leaderElection": {"leaderElect": False},
        }
        (self.directory / "scheduler.json").write_text(json.dumps(config))
        self._spawn("kube-scheduler", "--config=scheduler.json", "--secure-port=0", f"-v={verbosity}", *flags)

    def start_classic_scheduler(self, policy):
        """Start kube-scheduler 1.16 or 1.17 with a Policy. It logs every node's total."""
        (self.directory / "policy.json").write_text(json.dumps(policy))
        self._spawn(
            "kube-scheduler",
            f"--kubeconfig={self.kubeconfig}",
            "--policy-config-file=policy.json",
            "--port=0",
            "--secure-port=0",
            "--leader-elect=false",
            "-v=10",
        )

    def start_controllers(self, *flags, controllers=CONTROLLERS):
        self._spawn(
            "kube-controller-manager",
            f"--kubeconfig={self.kubeconfig}",
            "--secure-port=0",
            "--leader-elect=false",
            f"--controllers={controllers}",
            "--kube-api-qps=500",
            "--kube-api-burst=500",
            *flags,
        )

    def start_kubelet(self):
        """Call `sync_pods` in the background. Its errors are raised at the end."""
        stopping = threading.Event()

        def loop():
            while not stopping.wait(0.2):
                self.sync_pods()

        self.callback(self.enter_context(ThreadPoolExecutor(1)).submit(loop).result)
        self.callback(stopping.set)

    def sync_pods(self):
        """Act as every node's kubelet once: bound pods become Running and Ready, terminating ones are removed."""
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        for pod in self.request("GET", "/api/v1/pods?fieldSelector=spec.nodeName!%3D")["items"]:
            try:
                self.sync_pod(pod, "/api/v1/namespaces/{namespace}/pods/{name}".format_map(pod["metadata"]), now)
            except ApiError as error:
                if error.status not in (404, 409):
                    raise

    def sync_pod(self, pod, path, now):
        if pod["metadata"].get("deletionTimestamp"):
            self.request("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}})
        elif pod["status"]["phase"] == "Pending":
            kinds = ("Initialized", "ContainersReady", "Ready")
            ready = [{"type": kind, "status": "True", "lastTransitionTime": now} for kind in kinds]
            self.request(
                "PATCH", f"{path}/status", {"status": {"phase": "Running", "startTime": now, "conditions": ready}}
            )

    def stop(self, name):
        """Stop one program, such as "kube-scheduler". Its data is disposable, so there is no graceful shutdown."""
        if process := self.processes.pop(name, None):
            process.kill()
            process.wait()

    def request(self, method, path, body=None, patch_type="application/strategic-merge-patch+json"):
        """Call the API as the administrator."""
        content_type = patch_type if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": content_type}
        response = self.http.request(method, path, json=body, headers=headers)
        if response.status >= 400:
            raise ApiError(response.status, response.data.decode())
        return response.json() if response.data.startswith(b"{") else response.data.decode()

    def watch(self, collection):
        """Yield the collection's watch events, for up to a day."""
        path = f"{collection}?watch=1&resourceVersion=0&timeoutSeconds=86400"
        headers = {"Authorization": f"Bearer {self.token}"}
        yield from map(json.loads, self.http.request("GET", path, headers=headers, preload_content=False, timeout=None))

    def kubectl(self, *arguments, stdin=""):
        return self._run([self.binaries / "kubectl", *arguments], stdin)

    def shell(self, line):
        """Run a command line as a user would paste it, with kubectl pointed at this cluster."""
        return self._run(["sh", "-ec", line], "")

    def apply(self, *manifests):
        self.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests}))

    def wait_until(self, condition):
        """Return the first true result of `condition`. API errors count as "not yet"."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            for name, process in self.processes.items():
                assert process.poll() is None, f"{name} exited:\n{(self.directory / f'{name}.log').read_text()[-2000:]}"
            with suppress(ApiError, urllib3.exceptions.HTTPError):
                if result := condition():
                    return result
            assert time.monotonic() < deadline, f"timed out; the logs are in {self.directory}"
            time.sleep(0.1)

    def write_kubeconfig(self, user, token):
        cluster = {"server": self.url, "certificate-authority": str(self.directory / "tls.crt")}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "local",
            "clusters": [{"name": "local", "cluster": cluster}],
            "users": [{"name": user, "user": {"token": token}}],
            "contexts": [{"name": "local", "context": {"cluster": "local", "user": user}}],
        }
        path = self.directory / f"{user}.kubeconfig"
        path.write_text(json.dumps(config))
        return path

    def _run(self, command, stdin):
        result = subprocess.run(
            command,
            input=stdin,
            cwd=self.directory,
            env=self.env,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
        )
        assert result.returncode == 0, f"{command}: {result.stderr}"
        return result.stdout

    def _spawn(self, name, *arguments):
        self.stop(name)
        with (self.directory / f"{name}.log").open("w") as log:
            command = [self.binaries / name, *arguments]
            self.processes[name] = subprocess.Popen(command, cwd=self.directory, env=self.env, stdout=log, stderr=log)
        self.callback(self.stop, name)
