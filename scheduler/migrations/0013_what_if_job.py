from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0012_mirror")]

    operations = []
