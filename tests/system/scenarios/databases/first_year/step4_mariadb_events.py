"""A scheduled event runs on whichever node is the primary."""
from tools import wait_for

SERVERS = ("mariadb",)


def play(db):
    db.query("""CREATE TABLE ticks (server BIGINT); SET GLOBAL event_scheduler = ON;
                CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES (@@server_id)""")
    for change in (db.settle, db.move, db.power_cut):
        change()
        wait_for("the event to run", lambda: int(db.query("SELECT COUNT(*) FROM ticks WHERE server = @@server_id")) > 2, 60, 0.5)
    db.query("DROP EVENT tick; DROP TABLE ticks; SET GLOBAL event_scheduler = OFF")
