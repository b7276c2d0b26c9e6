import pytest

from tests.dashboard.roles import ApiClient, create_user
from tests.scheduler.builders import a_cluster


@pytest.fixture
def api(db):
    return ApiClient(create_user("olga", "operator"))


@pytest.fixture
def cluster(db):
    return a_cluster(nodes=3, pods=3, bound=0, name="demo")
