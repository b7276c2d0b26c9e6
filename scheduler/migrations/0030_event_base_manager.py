from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0029_edit_forecast")]

    operations = [migrations.AlterModelManagers("event", [("objects", models.Manager()), ("_table", models.Manager())])]
