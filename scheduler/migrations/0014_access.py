from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0013_what_if_job")]

    operations = []
