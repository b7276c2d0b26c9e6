"""Schedules pods that claim devices."""

from scheduler.engine.commands import InitializeObjects
from scheduler.engine.settings import Settings, set_version
from tests.engine.builders import a_node, a_pod
from tests.engine.device_builders import USES_CLAIM, USES_TEMPLATE, a_device_class
from tests.engine.scenario import Scenario


def start(*objects, version="1.34", **settings):
    scenario = Scenario(set_version(Settings(**settings), version))
    scenario.add(a_node("n1"), a_node("n2", labels={"pool": "b"}), a_device_class(), *objects)
    return scenario


def attempt(*objects, version="1.34"):
    simulation = start(*objects, a_pod(resourceClaims=USES_CLAIM), version=version).simulation
    cycle = simulation.new_cycle(simulation.pods["default/p"])
    cycle.run()
    return cycle


def apply_pod(scenario, name):
    scenario.add(a_pod(name, resourceClaims=USES_TEMPLATE))
    scenario.do(InitializeObjects((("Pod", "default", name),)))
