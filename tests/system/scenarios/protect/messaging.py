"""A message broker."""
from harness.application import Application


class Mosquitto(Application):
    packages, clients, units = ("mosquitto",), ("mosquitto-clients",), ("mosquitto",)

    def configure(self):
        self.alpha.write("/etc/mosquitto/conf.d/site.conf", "listener 1883\nallow_anonymous true\nautosave_interval 1\n")
        self.alpha.systemctl("restart", "mosquitto")

    def write(self, word):
        self.workstation.run(["mosquitto_pub", "-h", self.address, "-q", "1", "-r", "-t", word, "-m", word])

    def read(self):
        return self.workstation.run(["mosquitto_sub", "-h", self.address, "-t", "#", "-C", len(self.words), "-W", "3"]).stdout
