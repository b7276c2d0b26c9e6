"""The loader of kubeconfigs that `scheduler.engine.parsing` has replaced."""

import yaml


class ConfigLoader(yaml.SafeLoader):  # noqa: TID251
    """A YAML loader that keeps dates and `=` as strings, as kubectl does."""


for _tag in ("timestamp", "value"):
    ConfigLoader.add_constructor(f"tag:yaml.org,2002:{_tag}", ConfigLoader.yaml_constructors["tag:yaml.org,2002:str"])
