"""Pasted text, bundles, rendered charts and scheduler configurations."""

import gzip
import io
import json
import os
import random
import tarfile
from textwrap import indent

import pytest
import yaml

from scheduler import store
from scheduler.engine.parsing.yaml_parser import load_yaml
from scheduler.management import offline
from scheduler.manifests.files.limits import DEFAULT, Limits
from scheduler.manifests.files.sources import Source, sources_of
from scheduler.manifests.importing.reading import UPDATE_NOT_SIMULATED, Reader
from scheduler.services.loading.imports import cluster_import
from tests.manifests.reading import LIST, TWO, a_node, a_pod, as_zip, faults, manifests, read, warnings
from tests.scheduler.commands import run, written

NODE, POD = map(yaml.dump, TWO)


@pytest.mark.parametrize("dump", [yaml.dump, json.dumps])
@pytest.mark.parametrize(
    "form",
    [
        "$ kubectl get no -o yaml\n{}\n$ kubectl get po\nNAME   READY\nweb    0/1\n$ cat pod\n{}\n$",
        "me@box:~/a$ k get no\n{}\n[root@box ~]# kubectl get po\n{}\nme@box:~/a$ ",
        "\ufeffPS C:\\Users\\me> kubectl get no\r\n{}\r\n---\r\n{}",
        "Warning: v1 Endpoints is deprecated: use EndpointSlice\n{}\n---\n{}",
        "My node:\n```yaml\n{}\n```\nAnd: the pod\n~~~\n{}\n~~~\nThanks!",
        "{}\n```\n{}",
    ],
)
def test_text_around_objects_is_skipped_with_a_warning(form, dump):
    reader = read(form.format(*map(dump, TWO)))
    assert [entry.manifest for entry in reader.entries.values()] == TWO
    assert "Skipped terminal or Markdown text" in warnings(reader)


@pytest.mark.parametrize("form", ["{}\n---\n{}", "---\n{}\n--- # pod\n# Source: a\n{}", "{}\r\n---\r\n{}", "{}\n{}"])
def test_yaml_may_follow_a_json_document(form):
    reader = read(form.format(json.dumps(TWO[0], indent=2), POD))
    assert [entry.manifest for entry in reader.entries.values()] == TWO


def test_yaml_after_json_keeps_its_line_numbers_and_its_size_limit():
    start = f"{json.dumps(TWO[0])}\n---\n"
    assert faults(f"{start}{POD}  priority: high\n").startswith("error: dump:12: Pod shop/web-1: spec.priority")
    assert faults(f"{start}a: b: c\n").startswith("error: dump:3: malformed YAML")
    assert "too much YAML" in faults(start + POD, Limits(yaml_bytes=len(POD) - 1))
    assert not faults(start + POD, Limits(yaml_bytes=len(POD)))


def test_pasted_errors_are_reported_and_line_numbers_are_kept():
    assert "objects may be missing. (dump:1)" in warnings(read(f"Error from server (Forbidden): pods\n{NODE}"))
    assert faults(f"Look\n```\n{POD}  priority: high\n```").startswith("error: dump:12: Pod shop/web-1: spec.priority")
    assert faults(f"{POD}$ ls\n  nodeSelector: {{a: b}}\n")


@pytest.mark.sweep
@pytest.mark.parametrize("dump", [yaml.dump, json.dumps])
@pytest.mark.parametrize("first", ["", "  ", "> "])
@pytest.mark.parametrize(
    ("opening", "margin"),
    [("  ", "  "), ("\t", "\t"), ("> ", "> "), (">", ">"), ("> > ", "> > "), ("1. ", "   "), ("> - ", ">   ")],
)
def test_a_fenced_block_is_read_in_a_list_or_a_quote(first, opening, margin, dump):
    node, pod = (f"---\n{dump(one)}\n```\n" for one in TWO)
    text = f"- Mine:\n{first}```yaml\n{indent(node, first)}\nYours:\n\n{opening}```\n{indent(pod, margin)}Thanks"
    assert manifests(text) == manifests(text.replace("\n", "\r\n")) == TWO


def test_a_quoted_block_keeps_its_line_numbers_and_the_fences_in_its_values():
    pod = POD.replace("metadata:\n", "metadata:\n  annotations:\n    a: |\n      ```\n      > b\n      ```\n")
    [read_pod] = manifests(indent(f"```\n{pod}```\n", "> "))
    assert read_pod["metadata"]["annotations"] == {"a": "```\n> b\n```\n"}
    assert faults(indent(f"Look\n```\n{POD}  priority: high\n```", "> ")).startswith("error: dump:12: Pod shop/web-1")


@pytest.mark.parametrize(
    ("mistake", "error"),
    [
        ('a: "b\nc: d\n', "2: malformed YAML: the quote that opens here is not closed"),
        ("a: 'b\nc: d\n---\ne: f\n", "2: malformed YAML: the quote that opens here is not closed"),
        ('a: "b\nc: d\ne: "f"\n', "2: malformed YAML: the quote that opens here is not closed before line 4"),
        ("a\n\n# b\nc: d\n", "2: malformed YAML: while scanning a simple key"),
        ("a: [b\nc: d\n", "its [ opens in line 2"),
        ('a: "b\n  c"\nd: e: f\n', "4: malformed YAML: mapping values"),
    ],
)
def test_a_syntax_error_names_the_line_of_the_mistake(mistake, error):
    assert error in faults(f"kind: Pod\n{mistake}")


def test_a_prompt_inside_a_value_is_kept():
    [pod] = manifests(POD.replace("metadata:\n", "metadata:\n  annotations:\n    a: |\n      $ ls\n      ```\n"))
    assert pod["metadata"]["annotations"] == {"a": "$ ls\n```\n"}


@pytest.mark.parametrize(
    "text",
    [
        json.dumps(TWO),
        yaml.dump(TWO),
        NODE + POD,
        "".join(yaml.dump(LIST | {"items": one}) for one in (TWO[:1], [], TWO[1:])),
    ],
)
def test_bare_arrays_and_appended_output(text):
    assert manifests(text) == TWO


@pytest.mark.parametrize(
    "text",
    [
        POD + "  priority: 1\n  priority: 2\n",
        json.dumps(a_pod())[:-2] + ',"priority":1,' + "\n" * 10 + '"priority":2}}',
    ],
)
def test_the_last_duplicate_key_wins(text):
    assert manifests(text)[0]["spec"]["priority"] == 2
    assert 'dump:11: duplicate key "priority"' in warnings(read(text))


def test_generated_names_are_unique_and_repeatable():
    text = json.dumps([a_pod(None, generateName="job-")] * 30)
    names = {pod["metadata"]["name"] for pod in manifests(text)}
    assert len(names) == 30
    assert {(name[:4], len(name)) for name in names} == {("job-", 9)}
    assert manifests(text) == manifests(text)


@pytest.mark.parametrize(
    ("field", "text", "value"),
    [
        ("hostNetwork", "yes", True),
        ("hostNetwork", "Off", False),
        ("priority", "1_000", 1000),
        ("priority", "1e3", 1000),
        ("priority", "10.0", 10),
        ("priority", "-017", -15),
        ("priority", "0b11", 3),
        ("overhead", "{cpu: 1, <<: {cpu: 4}}", {"cpu": 4}),
        ("overhead", "{<<: {cpu: 4}, cpu: 1}", {"cpu": 1}),
        ("overhead", "{<<: [{cpu: 2}, {cpu: 4}]}", {"cpu": 2}),
    ],
)
def test_scalars_and_merge_keys_match_kubectl(field, text, value):
    assert manifests(f"{POD}  {field}: {text}\n")[0]["spec"][field] == value


def test_unquoted_label_values_remain_strings_with_a_warning():
    text = POD + "  nodeSelector: {hostNetwork: yes, priority: 1e3}\n"
    assert manifests(text)[0]["spec"]["nodeSelector"] == {"hostNetwork": "yes", "priority": "1e3"}
    assert "kubectl requires quotes" in warnings(read(text))


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (POD + "\xa0\xa0priority: 1\n", "no-break space"),
        (POD.replace(": ", ":\xa0"), "no-break space"),
        (POD.replace("kind: ", "kind:\xa0"), "no-break space"),
        ('{\n\xa0"kind": "Pod"}', "no-break space"),
        ('{\n// a pod\n"kind": "Pod"}', "comments are not allowed"),
        ('{"kind": "Pod" /* a pod */}', "comments are not allowed"),
        ('// a pod\n{"kind": "Pod"}', "comments are not allowed"),
        ('{"kind": "Pod",}', "trailing commas"),
        (POD + "  priority: {{ .Values.priority }}\n", "render"),
    ],
)
def test_errors_name_their_cause(text, cause):
    assert cause in faults(text)


BUNDLE = {
    "a/nodes.json": json.dumps(TWO[:1]),
    "b/pod": POD,
    "Chart.yaml": "apiVersion: v2\nname: web\n",
    "Makefile": "all:\n\ttrue\n",
    "version.json": '{"major": "1"}',
    "resources.json": '[{"name": "pods", "kind": "Pod"}]',
    "logs.txt": "started: a: b\n",
    "core": "\0\1",
}


def as_tar(files):
    target = io.BytesIO()
    with tarfile.open(fileobj=target, mode="w") as archive:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return target.getvalue()


@pytest.mark.parametrize("pack", [as_tar, as_zip, lambda files: gzip.compress(as_tar(files))])
def test_archives_skip_unrelated_files_but_report_broken_manifests(pack, tmp_path):
    assert manifests(pack(BUNDLE)) == TWO
    assert len(read(pack(BUNDLE)).report.ignored) == 6
    assert "dump/pods.json:1: malformed JSON" in faults(pack({"pods.json": json.dumps(LIST)[:-9]}))
    assert "too many files" in faults(pack(BUNDLE), Limits(files=3))
    assert manifests(pack({str(tmp_path / "pod.yaml"): POD})) == TWO[1:]
    assert not list(tmp_path.iterdir())


def test_oversized_and_truncated_archives_are_refused():
    assert "expands to more than" in faults(as_zip({"a.json": " " * 10**6}), Limits(gzip_free_bytes=10))
    assert "truncated" in faults(as_tar(BUNDLE)[:1024])


@pytest.mark.slow
@pytest.mark.parametrize("pack", [as_tar, as_zip])
def test_damaged_archives_give_errors_instead_of_exceptions(pack):
    rng, errors = random.Random(1), 0
    for _ in range(60):
        data = bytearray(pack(BUNDLE))
        data[rng.randrange(len(data))] = rng.randrange(256)
        errors += bool(faults(bytes(data)))
    assert errors > 10


def test_a_gzip_pipe_is_read():
    output, into = os.pipe()
    os.write(into, gzip.compress(POD.encode()))
    os.close(into)
    reader = Reader()
    reader.read(sources_of([f"/dev/fd/{output}"], DEFAULT))
    os.close(output)
    assert list(reader.entries) == [("Pod", "shop", "web-1")]


@pytest.mark.parametrize(("metadata", "chart"), [({"uid": "1"}, "chart.yaml"), ({}, "<stdin>")])
@pytest.mark.parametrize("order", [1, -1])
def test_the_dump_wins_over_a_rendered_chart(metadata, chart, order):
    files = [("cluster.json", a_pod(**metadata)), (chart, a_pod(labels={"a": "b"}))][::order]
    reader = Reader()
    reader.read(Source(name, content=json.dumps(pod).encode()) for name, pod in files)
    assert [entry.file for entry in reader.entries.values()] == ["cluster.json"]
    assert not reader.report.faults
    assert warnings(reader) == f"{UPDATE_NOT_SIMULATED} (Pod shop/web-1)"


@pytest.mark.parametrize("command", ["explain", "simulate"])
def test_offline_commands_can_skip_invalid_objects(capsys, tmp_path, command):
    files = written(tmp_path, [*TWO, a_node("Bad Name")])
    assert run(capsys, command, *files).status == 1
    result = run(capsys, command, *files, "--skip-invalid")
    assert result.status == 0
    assert "Bad Name" in result.err


def a_config_map(scheduler="default-scheduler"):
    plugins = {
        "queueSort": {"enabled": [{"name": "Coscheduling"}], "disabled": [{"name": "*"}]},
        "score": {"enabled": [{"name": "ImageLocality", "weight": 7}]},
    }
    document = {
        "apiVersion": "kubescheduler.config.k8s.io/v1beta2",
        "kind": "KubeSchedulerConfiguration",
        "healthzBindAddress": "",
        "profiles": [{"schedulerName": scheduler, "plugins": plugins}],
        "extenders": [{"urlPrefix": "https://me:c2VjcmV0@extender.example", "tlsConfig": {"keyData": "c2VjcmV0"}}],
    }
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": scheduler},
        "data": {"a": yaml.dump(document)},
    }


@pytest.mark.parametrize("as_flag", [True, False])
def test_an_old_configuration_with_unknown_plugins_in_a_config_map(tmp_path, as_flag):
    written(tmp_path, TWO if as_flag else [*TWO, a_config_map()], a_config_map())
    given = offline.read([str(tmp_path / "objects.json")], tmp_path / "config.json" if as_flag else None)
    assert given.configuration["profiles"][0]["plugins"] == {
        "score": {"enabled": [{"name": "ImageLocality", "weight": 7}]}
    }
    assert 'Plugin "Coscheduling" is unknown and not simulated' in "".join(given.notes)
    assert "v1beta2 is read as v1" in "".join(given.notes)


def test_several_configurations_are_not_guessed_between(tmp_path):
    given = offline.read(written(tmp_path, [*TWO, a_config_map("a"), a_config_map("b")])[1:], None)
    assert given.configuration == {}
    assert "Found 2 scheduler configurations" in "".join(given.notes)


@pytest.mark.django_db
@pytest.mark.parametrize("anonymise", [False, True])
def test_import_stores_a_second_scheduler_without_credentials(anonymise):
    text = json.dumps([a_node(), a_pod(uid="1"), a_pod(), a_config_map("gang")])
    imported = cluster_import("mine", [Source("dump", content=text.encode())], anonymise=anonymise)
    with store.reading(imported.cluster.pk) as simulation:
        assert list(simulation.profiles.by_name) == ["default-scheduler", *([] if anonymise else ["gang"])]
        assert "c2VjcmV0" not in str(simulation.configuration)
    assert ("web-1" in str(imported.report.as_json())) is not anonymise


@pytest.mark.parametrize("start", ["apiVersion: v1\n", "kind: Pod\n", "metadata: {name: a}\napiVersion: v1\n"])
def test_a_key_that_is_repeated_before_an_object_is_complete_starts_no_other(start):
    assert len(load_yaml(start + "apiVersion: v1\nkind: Pod\nspec: {}\n", is_manifest=True)) == 1
