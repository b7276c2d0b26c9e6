from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0025_retired_ids")]

    operations = [
        migrations.AlterModelManagers(name, [("objects", models.Manager()), ("_table", models.Manager())])
        for name in ("kubeobject", "node", "pod", "profile", "queueentry", "uniteddeployment")
    ]
