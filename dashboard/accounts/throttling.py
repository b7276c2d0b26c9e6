"""Limits password guessing. Failed logins are counted in the database, so all web processes share the limit."""

import hashlib
from dataclasses import dataclass
from datetime import timedelta

from django.conf import settings
from django.db import transaction
from django.db.models import F
from django.utils import timezone

from scheduler.models.access import LoginCounter

WINDOW_SECONDS = 300
OF_ADDRESS = 10  # times as many for one address, whatever the names: several people may share one


@dataclass(frozen=True, slots=True)
class Attempt:
    """One attempt to log in. `address`: of the peer, which is the proxy's where there is one."""

    address: str
    name: str

    def may_go_on(self) -> bool:
        """Whether it may be tried at all; it counts as failed until `forgiven`. Without a limit (0) all may."""
        limit = settings.PODIUM_LOGIN_ATTEMPTS
        if not limit:
            return True
        LoginCounter.objects.filter(expires__lte=timezone.now()).delete()
        # A refused address adds no more names, which keeps the table small.
        return _count_failure(self._address_key(), limit * OF_ADDRESS) and _count_failure(self._name_key(), limit)

    def forgiven(self) -> None:
        """The password was right: earlier failures for this name do not count any more, nor does this attempt."""
        LoginCounter.objects.filter(key=self._name_key()).delete()
        LoginCounter.objects.filter(key=self._address_key(), failures__gt=0).update(failures=F("failures") - 1)

    def _name_key(self) -> str:
        """A hash: a name may be anything, and an account is one however its name is written."""
        text = f"{self.address}\0{self.name.strip().casefold()}"
        return "name-" + hashlib.blake2b(text.encode(errors="replace"), digest_size=16).hexdigest()

    def _address_key(self) -> str:
        return "address-" + hashlib.blake2b(self.address.encode(), digest_size=16).hexdigest()


def _count_failure(key: str, limit: int) -> bool:
    """Count one failure unless the limit is reached. The conditional UPDATE decides between simultaneous attempts."""
    counter = LoginCounter(key=key, expires=timezone.now() + timedelta(seconds=WINDOW_SECONDS))
    with transaction.atomic():
        LoginCounter.objects.bulk_create([counter], ignore_conflicts=True)
        return bool(LoginCounter.objects.filter(key=key, failures__lt=limit).update(failures=F("failures") + 1))
