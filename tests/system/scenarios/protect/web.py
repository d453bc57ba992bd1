"""Web servers."""
from harness.application import Application, fetch
from harness.probe import expect
from tools import wait_for

WORDPRESS_PAGE = """<?php require '/usr/share/wordpress/wp-load.php';
$uploads = wp_upload_dir()['path'];
if (isset($_POST['word'])) {
    wp_insert_post(['post_title' => $_POST['word'], 'post_status' => 'publish']);
    wp_upload_bits($_POST['word'] . '.txt', null, $_POST['word']);
}
foreach (get_posts(['numberposts' => -1]) as $post) echo @file_get_contents("$uploads/$post->post_title.txt"), ' ';
"""


class WordPress(Application):
    """A word is read only if it has both its post and its upload."""
    packages, units = ("wordpress", "apache2", "libapache2-mod-php", "mariadb-server", "cron"), ("apache2",)
    available = ("mariadb-backup",)

    def configure(self):
        settings = {"DB_NAME": "wordpress", "DB_USER": "wordpress", "DB_PASSWORD": "secret", "DB_HOST": "localhost",
                    "WP_CONTENT_DIR": "/var/lib/wordpress/wp-content", "WP_HTTP_BLOCK_EXTERNAL": "1", "DISABLE_WP_CRON": "1"}
        self.alpha.write("/etc/wordpress/config-default.php",
                         "<?php\n" + "".join(f"define('{name}', '{value}');\n" for name, value in settings.items()))
        self.alpha.write("/var/www/tools/words.php", WORDPRESS_PAGE)
        self.alpha.write("/etc/apache2/sites-available/blog.conf",
                         "ServerName blog\nAlias /tools /var/www/tools\nAlias /blog /usr/share/wordpress\n")
        self.alpha.write("/etc/cron.d/blog", "* * * * * www-data touch /var/lib/wordpress/wp-content/job-on-$(hostname)\n")
        self.alpha.sh("systemctl enable --now mariadb cron; a2ensite blog; systemctl restart apache2\n"
                      "chown www-data: /var/lib/wordpress/wp-content\n"
                      "mariadb -e \"create database wordpress;\n"
                      "grant all on wordpress.* to wordpress@localhost identified by 'secret'\"")
        fetch(self.address, "/blog/wp-admin/install.php?step=2",
              {"weblog_title": "Blog", "user_name": "ann", "admin_password": "secret", "admin_password2": "secret", "pw_weak": "1",
               "admin_email": "ann@site.test"})

    def write(self, word):
        fetch(self.address, "/tools/words.php", {"word": word})

    def read(self):
        return fetch(self.address, "/tools/words.php")

    def check_jobs(self, owner, standby):
        folder = "/var/lib/wordpress/wp-content"
        owner.sh(f"rm -f {folder}/job-on-*")
        wait_for("the job", lambda: "job-on-" in owner.sh("ls " + folder), limit=90, every=2)
        expect(standby.run(["ls", folder], check=False).returncode != 0, "no data on the standby", "a directory")
