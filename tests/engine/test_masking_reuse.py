"""Related states share the work of masking, and get the placeholders that they would get alone."""

from scheduler.engine.objects import merge_patch
from scheduler.engine.simulation.codec.codec import decode_checkpoint, encode_checkpoint
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.masking import Masker
from scheduler.engine.state.families import get_families
from tests.engine.workload_world import World, a_template, a_workload

WEB, API = ("Deployment", "default", "web"), ("Deployment", "default", "api")


def build_deployment(name, password):
    template = merge_patch(a_template(app=name), {"metadata": {"annotations": {"example.com/password": password}}})
    return a_workload("Deployment", 2, name, template, selector={"matchLabels": {"app": name}})


def create_world():
    world = World()
    for name in ("web", "api"):
        world.add("Deployment", build_deployment(name, "secret-1"))
    world.run(30)
    return world


def test_each_state_is_masked_as_if_no_other_had_been():
    world = create_world()
    states = [fork(world.simulation)]
    for change in (
        lambda: world.update("Deployment", build_deployment("web", "secret-2")),
        lambda: world.run(60),
        lambda: world.delete("Deployment", "api"),
        lambda: world.add("Deployment", build_deployment("api", "secret-3")),
    ):
        change()
        states.append(fork(world.simulation))
    for state in (*states, *states[::-2]):
        masked, alone = (Masker().mask_state(one) for one in (state, decode_checkpoint(encode_checkpoint(state))))
        assert masked.cluster.objects == alone.cluster.objects
        assert "secret" not in repr([(one.members, one.pods) for one in get_families(masked).by_owner.values()])
        assert "secret" in repr([one.members for one in get_families(state).by_owner.values()])


def test_a_value_that_one_user_has_tried_changes_no_placeholder_of_another():
    state = create_world().simulation

    def mask_tried(password):
        masker = Masker()
        masker.mask_state(state)
        return masker.mask_manifest(state, WEB, build_deployment("web", password))

    assert mask_tried("secret-2") == mask_tried("secret-3") != mask_tried("secret-1")


def test_a_change_leaves_the_masked_families_of_other_workloads_as_they_are():
    world = create_world()
    before = get_families(Masker().mask_state(world.simulation)).by_owner
    world.update("Deployment", build_deployment("web", "secret-2"))
    after = get_families(Masker().mask_state(world.simulation)).by_owner
    assert after[API] is before[API]
    assert after[WEB] is not before[WEB]
