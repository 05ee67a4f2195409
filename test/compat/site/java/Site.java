import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Properties;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.hbase.zookeeper.ZKConfig;

/** Prints one line for each conf directory: the servers that HBase calls, and two settings of its ZooKeeper. */
public class Site {
  public static void main(String[] directories) throws Exception {
    for (String directory : directories) {
      Configuration conf = new Configuration();
      URL[] classpath = {new File(directory).toURI().toURL()};
      conf.setClassLoader(new URLClassLoader(classpath, Site.class.getClassLoader()));
      HBaseConfiguration.addHbaseResources(conf);
      Properties zoo = ZKConfig.makeZKProps(conf);
      System.out.println(ZKConfig.getZKQuorumServersString(conf).replaceAll("\\s", "")
          + " tick=" + zoo.getProperty("tickTime", "2000").trim()
          + " connections=" + zoo.getProperty("maxClientCnxns").trim());
    }
  }
}
