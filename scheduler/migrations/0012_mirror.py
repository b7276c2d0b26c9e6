from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0011_pending_on_node")]

    operations = []
