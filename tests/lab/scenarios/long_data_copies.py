"""Random faults for `<data storage="copy">`, under a writer that uses SQLite, OpenLDAP and a Maildir at once."""
from copied_data.adoption import AdoptionFault, adopt_each_store
from copied_data.faults import run_faults, summarize
from copied_data.pair import StoresPair, writer_xml
from runner import scenario


@scenario(daemons=False)
def copy_all_faults(run):
    """After each fault, every store is intact, and all are from one moment that is as recent as the fault allows. The first
    sixth of the faults interrupt an adoption."""
    numbers = range(1, (run.faults or 25) + 1)
    adoptions = len(numbers) // 6
    with StoresPair(run, max_loss_s=15, resources=writer_xml()) as pair:
        try:
            run_faults(pair, numbers[:adoptions], ["during_adoption"], AdoptionFault)
            adopt_each_store(pair)
            run_faults(pair, numbers[adoptions:])
        finally:
            summarize(pair)
